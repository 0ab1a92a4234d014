// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.37;

/// Helpers of Holdfast's own programs. The rollup's contract does not depend on them.

interface IClaims {
    function isClaimed(uint64 index) external view returns (bool);
}

/// Reads many claims in one eth_call. It is never deployed: the call runs the constructor, whose result is the answer.
contract ClaimsReader {
    /// `indices` has 8 bytes for each withdrawal, big-endian. The answer has one byte for each, 1 if it is paid.
    constructor(IClaims holdfast, bytes memory indices) {
        bytes memory paid = new bytes(indices.length / 8);
        for (uint256 i = 0; i < paid.length; i++) {
            uint64 index;
            assembly ("memory-safe") {
                index := shr(192, mload(add(add(indices, 32), mul(i, 8))))
            }
            if (holdfast.isClaimed(index)) paid[i] = 0x01;
        }
        assembly ("memory-safe") {
            return(add(paid, 32), mload(paid))
        }
    }
}

/// Makes many calls in one eth_call, and is never deployed either. A constructor's input and result are small, so calls
/// share their data, and an answer that the caller already has takes one byte.
contract BundleReader {
    // Kinds of calls. Kind 3 is a static call of a token.
    uint8 private constant OWN = 0; // a static call with much gas
    uint8 private constant BALANCE = 1; // no call: the address's ether
    uint8 private constant CODE_HASH = 2; // no call: the hash of the address's code
    uint8 private constant PROBE = 4; // may write, so it comes after all others

    uint8 private constant UNANSWERED = 0;
    uint8 private constant RETURNED = 1;
    uint8 private constant FAILED = 2;
    uint8 private constant UNCHANGED = 3;

    uint256 private constant OWN_GAS = 6_000_000;
    uint256 private constant TOKEN_GAS = 200_000;
    uint256 private constant GAS_PER_BYTE = 2_000; // of the result, which is priced as code
    uint256 private constant LONGEST_ANSWER = 1024;
    uint256 private constant LONGEST_RESULT = 24_576; // EIP-170

    /// A call is: address 20 | kind 1 | index into `inputs` 1 | digest of the known answer 8.
    /// The result is: zero 1 | the block's time 8 | its parent's hash 32, and for the first calls, as far as gas and
    /// space last: outcome 1, and unless that is UNCHANGED: length 2 | data.
    constructor(bytes32 salt, bytes[] memory inputs, bytes memory calls) {
        bytes memory result = new bytes(LONGEST_RESULT);
        uint256 size = _put(result, 1, abi.encodePacked(uint64(block.timestamp), blockhash(block.number - 1)));
        for (uint256 i = 0; i < calls.length; i += 30) {
            bytes32 entry;
            assembly ("memory-safe") {
                entry := mload(add(add(calls, 32), i))
            }
            uint256 limit = uint8(entry[20]) == OWN ? OWN_GAS : TOKEN_GAS;
            uint256 most = size + 3 + LONGEST_ANSWER;
            if (most > LONGEST_RESULT || gasleft() < limit + most * GAS_PER_BYTE) break;
            (uint8 outcome, bytes memory data) = _call(address(bytes20(entry)), uint8(entry[20]), inputs[uint8(entry[21])], limit);
            if (bytes8(keccak256(abi.encodePacked(salt, outcome, keccak256(data)))) == bytes8(entry << 176)) {
                result[size++] = bytes1(UNCHANGED);
                continue;
            }
            if (data.length > LONGEST_ANSWER) (outcome, data) = (UNANSWERED, "");
            size = _put(result, size, abi.encodePacked(outcome, uint16(data.length), data));
        }
        assembly ("memory-safe") {
            return(add(result, 32), size)
        }
    }

    function _call(address to, uint8 kind, bytes memory input, uint256 limit) private returns (uint8, bytes memory data) {
        if (kind == BALANCE) return (RETURNED, abi.encode(to.balance));
        if (kind == CODE_HASH) return (RETURNED, abi.encode(keccak256(to.code)));
        uint256 exhausted = gasleft() - limit + limit / 8;
        bool ok;
        uint256 length;
        assembly ("memory-safe") {
            switch eq(kind, PROBE)
            case 1 { ok := call(limit, to, 0, add(input, 32), mload(input), 0, 0) }
            default { ok := staticcall(limit, to, add(input, 32), mload(input), 0, 0) }
            length := returndatasize()
        }
        if (!ok && gasleft() < exhausted || kind != OWN && length > LONGEST_ANSWER) return (UNANSWERED, data);
        data = new bytes(length);
        assembly ("memory-safe") {
            returndatacopy(add(data, 32), 0, length)
        }
        return (ok ? RETURNED : FAILED, data);
    }

    function _put(bytes memory result, uint256 size, bytes memory more) private pure returns (uint256) {
        assembly ("memory-safe") {
            mcopy(add(add(result, 32), size), add(more, 32), mload(more))
        }
        return size + more.length;
    }
}

/// A token for development chains. Anybody can mint it, so it has no value.
contract DevelopmentToken {
    uint8 public immutable decimals;
    mapping(address => uint256) public balanceOf;
    mapping(address => mapping(address => uint256)) public allowance;

    event Transfer(address indexed from, address indexed to, uint256 amount);

    /// The creator gets `amount`, and allows `spender` to take it.
    constructor(uint8 decimals_, uint256 amount, address spender) {
        decimals = decimals_;
        mint(msg.sender, amount);
        allowance[msg.sender][spender] = amount;
    }

    function mint(address to, uint256 amount) public {
        balanceOf[to] += amount;
        emit Transfer(address(0), to, amount);
    }

    function approve(address spender, uint256 amount) external returns (bool) {
        allowance[msg.sender][spender] = amount;
        return true;
    }

    function transfer(address to, uint256 amount) external returns (bool) {
        return _move(msg.sender, to, amount);
    }

    function transferFrom(address from, address to, uint256 amount) external returns (bool) {
        allowance[from][msg.sender] -= amount;
        return _move(from, to, amount);
    }

    function _move(address from, address to, uint256 amount) private returns (bool) {
        balanceOf[from] -= amount;
        balanceOf[to] += amount;
        emit Transfer(from, to, amount);
        return true;
    }
}
