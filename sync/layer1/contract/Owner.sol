// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.37;

import {Ownable2Step, Ownable} from "@openzeppelin/contracts/access/Ownable2Step.sol";
import {Address} from "@openzeppelin/contracts/utils/Address.sol";
import {Holdfast2} from "./Holdfast.sol";

/// An optional owner of version 2 of the contract. Its admin (Ownable's owner) has all rights of the contract's owner,
/// but can give a role only to an account that was approved for it at least `delay` ago. So a thief of the admin's key
/// must wait for longer than users need to leave, while an honest admin ends a pause, or switches to a spare key that
/// was approved in advance, at once.
///
/// Nothing here is immutable, so that every instance has the same code, by which readers recognize it.
contract DelayedOwner is Ownable2Step {
    enum Role {
        Submitter,
        Prover,
        Guardian,
        Owner,
        Admin
    }

    struct Approval {
        Role role;
        address account;
        uint64 blockNumber;
        uint64 time;
        uint64 usableFrom;
    }

    uint256 private constant MAX_APPROVALS = 32;

    // slither-disable-start immutable-states
    Holdfast2 private holdfast;
    uint32 private delay;
    // slither-disable-end immutable-states
    Approval[] private approvals;

    event Approved(Role indexed role, address indexed account, uint64 usableFrom);
    event ApprovalEnded(Role indexed role, address indexed account);

    error DelayTooShort(uint64 exitDeadline);
    error AlreadyApproved(Role role, address account);
    error TooManyApprovals();
    error NotApproved(Role role, address account);
    error StillWaiting(Role role, address account, uint64 usableFrom);
    error AdminNeeded();

    constructor(Holdfast2 holdfast_, address admin, uint32 delay_) Ownable(admin) {
        uint64 deadline = holdfast_.terms().exitDeadline;
        if (delay_ <= deadline) revert DelayTooShort(deadline);
        holdfast = holdfast_;
        delay = delay_;
    }

    /// Approves an account for one change of a role. Until this contract is the owner it protects nobody, so the first
    /// spares do not wait.
    function approve(Role role, address account) external onlyOwner {
        if (_find(role, account) < approvals.length) revert AlreadyApproved(role, account);
        // A length is no balance or time, which somebody could move past a value.
        // slither-disable-next-line incorrect-equality
        if (approvals.length == MAX_APPROVALS) revert TooManyApprovals();
        uint64 time = uint64(block.timestamp);
        uint64 usableFrom = holdfast.owner() == address(this) ? time + delay : time;
        approvals.push(Approval(role, account, uint64(block.number), time, usableFrom));
        emit Approved(role, account, usableFrom);
    }

    function revoke(Role role, address account) external onlyOwner {
        _end(role, account);
    }

    /// Calls the contract as its owner. Only two of the contract's functions name who may move money. A new verifier
    /// waits for the contract's own program delay.
    function execute(bytes calldata data) external onlyOwner {
        bytes4 selector = bytes4(data);
        if (selector == Holdfast2.setRoles.selector) {
            (address submitter, address prover, address guardian) = abi.decode(data[4:], (address, address, address));
            if (submitter != holdfast.submitter()) _use(Role.Submitter, submitter);
            if (prover != holdfast.prover()) _use(Role.Prover, prover);
            if (guardian != holdfast.guardian()) _use(Role.Guardian, guardian);
        } else if (selector == Holdfast2.transferOwnership.selector) {
            address next = abi.decode(data[4:], (address));
            if (next != address(0)) _use(Role.Owner, next);
        }
        // The owner's functions return nothing.
        // slither-disable-next-line unused-return
        Address.functionCall(address(holdfast), data);
    }

    /// A new admin waits too. Otherwise a thief could lock the admin out, who could then revoke nothing.
    function transferOwnership(address next) public override onlyOwner {
        if (next != address(0)) _use(Role.Admin, next);
        super.transferOwnership(next);
    }

    /// Without an admin, nobody could end a pause.
    function renounceOwnership() public pure override {
        revert AdminNeeded();
    }

    /// The whole state, of one block.
    function describe()
        external
        view
        returns (address owned, address admin, address nextAdmin, uint32 wait, Approval[] memory approved)
    {
        return (address(holdfast), owner(), pendingOwner(), delay, approvals);
    }

    /// An approval serves once, so a key that was replaced cannot come back without the delay.
    function _use(Role role, address account) private {
        uint64 usableFrom = _end(role, account);
        if (block.timestamp < usableFrom) revert StillWaiting(role, account, usableFrom);
    }

    function _end(Role role, address account) private returns (uint64 usableFrom) {
        uint256 i = _find(role, account);
        // slither-disable-next-line incorrect-equality
        if (i == approvals.length) revert NotApproved(role, account);
        usableFrom = approvals[i].usableFrom;
        approvals[i] = approvals[approvals.length - 1];
        approvals.pop();
        emit ApprovalEnded(role, account);
    }

    /// The place of an approval, or the length of the list.
    function _find(Role role, address account) private view returns (uint256 i) {
        uint256 length = approvals.length;
        while (i < length && (approvals[i].role != role || approvals[i].account != account)) i++;
    }
}
