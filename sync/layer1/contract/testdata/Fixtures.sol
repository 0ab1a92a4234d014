// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.37;

/// Contracts that the tests deploy beside Holdfast: a token that misbehaves on demand,
/// a recipient of ether, and a mock of the SP1 and RISC Zero verifiers.

/// An ERC-20 token. A test sets the mode to choose how it deviates from the standard.
contract TestToken {
    enum Mode {
        Standard, // returns true
        Silent, // returns nothing, as the oldest tokens do
        Refusing, // returns false and moves nothing
        Taxing, // keeps one unit of each transfer
        Garbled, // returns 2, which is not a valid bool
        Reverting
    }

    Mode public mode;
    mapping(address => uint256) public balanceOf;
    mapping(address => mapping(address => uint256)) public allowance;
    /// If hookTarget is set, each transfer calls it with hookData before any balance changes.
    address public hookTarget;
    bytes public hookData;
    bool public hookOk;
    bytes public hookAnswer;

    function setMode(Mode m) external {
        mode = m;
    }

    function setHook(address target, bytes calldata data) external {
        hookTarget = target;
        hookData = data;
    }

    function mint(address to, uint256 amount) external {
        balanceOf[to] += amount;
    }

    /// Like some real tokens, approve changes an allowance only to zero or from zero.
    function approve(address spender, uint256 amount) external returns (bool) {
        require(amount == 0 || allowance[msg.sender][spender] == 0, "approved already");
        allowance[msg.sender][spender] = amount;
        return true;
    }

    function transfer(address to, uint256 amount) external {
        _move(msg.sender, to, amount);
    }

    function transferFrom(address from, address to, uint256 amount) external {
        if (mode != Mode.Refusing) allowance[from][msg.sender] -= amount;
        _move(from, to, amount);
    }

    function _move(address from, address to, uint256 amount) private {
        require(mode != Mode.Reverting, "reverting");
        if (hookTarget != address(0)) (hookOk, hookAnswer) = hookTarget.call(hookData);
        if (mode != Mode.Refusing) {
            balanceOf[from] -= amount;
            balanceOf[to] += mode == Mode.Taxing ? amount - 1 : amount;
        }
        if (mode == Mode.Silent) return;
        uint256 answer = mode == Mode.Refusing ? 0 : mode == Mode.Garbled ? 2 : 1;
        assembly {
            mstore(0, answer)
            return(0, 32)
        }
    }
}

/// A token whose issuer can burn a holder's balance, blacklist a holder, and break balanceOf. Anybody may take anybody's
/// tokens, so that tests need no allowance.
contract UnrulyToken {
    enum Reading {
        Works,
        Reverts,
        Loops,
        Silent
    }

    uint8 public constant decimals = 6;
    Reading private reading;
    mapping(address => uint256) private balances;
    mapping(address => bool) private blacklisted;

    function setBalance(address holder, uint256 amount) external {
        balances[holder] = amount;
    }

    function setBlacklisted(address holder, bool on) external {
        blacklisted[holder] = on;
    }

    function setReading(Reading r) external {
        reading = r;
    }

    function balanceOf(address holder) external view returns (uint256) {
        require(reading != Reading.Reverts, "upgrading");
        while (reading == Reading.Loops) {}
        if (reading == Reading.Silent) {
            assembly {
                stop()
            }
        }
        return balances[holder];
    }

    function transfer(address to, uint256 amount) external {
        transferFrom(msg.sender, to, amount);
    }

    function transferFrom(address from, address to, uint256 amount) public {
        require(!blacklisted[from] && !blacklisted[to], "blacklisted");
        balances[from] -= amount;
        balances[to] += amount;
    }
}

/// A recipient of ether. A test can make it refuse a payment, or call a target while it is paid.
contract TestRecipient {
    bool public refuses;
    address public target;
    bytes public data;
    bool public callOk;
    bytes public answer;

    function set(bool refuses_, address target_, bytes calldata data_) external {
        refuses = refuses_;
        target = target_;
        data = data_;
    }

    /// Makes the calls from this contract, in order and in one transaction. Reverts if a call fails.
    function act(address to, bytes[] calldata what) external {
        for (uint256 i = 0; i < what.length; i++) {
            (bool ok, bytes memory out) = to.call(what[i]);
            if (!ok) {
                assembly {
                    revert(add(out, 32), mload(out))
                }
            }
        }
    }

    receive() external payable {
        require(!refuses, "refuses");
        if (target != address(0)) (callOk, answer) = target.call(data);
    }
}

/// A mock of the SP1 and RISC Zero verifiers. Its "proof" is a selector followed by
/// a hash of all values that a real proof commits to.
contract TestVerifier {
    error WrongProof();

    function verifyProof(bytes32 programVKey, bytes calldata publicValues, bytes calldata proofBytes) external pure {
        bytes32 bound = keccak256(abi.encode("sp1", programVKey, publicValues));
        if (keccak256(proofBytes) != keccak256(abi.encodePacked(bytes4(0xa4594c59), bound))) revert WrongProof();
    }

    function verify(bytes calldata seal, bytes32 imageId, bytes32 journalDigest) external pure {
        bytes32 bound = keccak256(abi.encode("risc0", imageId, journalDigest));
        if (keccak256(seal) != keccak256(abi.encodePacked(bytes4(0x73c457ba), bound))) revert WrongProof();
    }
}

/// A gateway with one route, to a verifier of SP1 or RISC Zero. After `stop` it reverts
/// every proof with the given data.
contract TestGateway {
    address private immutable route;
    bool private stopped;
    bytes private reason;

    constructor(address route_) {
        route = route_;
    }

    function stop(bytes calldata reason_) external {
        (stopped, reason) = (true, reason_);
    }

    function verifyProof(bytes32, bytes calldata, bytes calldata) external view {
        _forward();
    }

    function verify(bytes calldata, bytes32, bytes32) external view {
        _forward();
    }

    function _forward() private view {
        (bool ok, bytes memory answer) = stopped ? (false, reason) : route.staticcall(msg.data);
        if (ok) return;
        assembly ("memory-safe") {
            revert(add(answer, 32), mload(answer))
        }
    }
}
