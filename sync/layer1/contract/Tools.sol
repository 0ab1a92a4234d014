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
