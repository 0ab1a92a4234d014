// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.37;

/// Lists the checkpoints that were published for any rollup on this chain. It has no owner, holds no money, and checks
/// no content: a reader trusts a checkpoint only because its root is the one that the rollup's contract holds.
///
/// A checkpoint comes in parts, one in each transaction: in its blobs, or else in its call data after the call of `post`.
contract Bulletin {
    /// What a publisher says of a checkpoint. The digest only tells two attempts apart.
    struct Title {
        address rollup;
        uint64 batch;
        uint32 size;
        uint16 parts;
        bool blobs;
        bytes32 digest;
    }

    /// A checkpoint of which all parts were posted. `time` is that of its first part.
    struct Notice {
        Title title;
        address publisher;
        uint64 time;
    }

    struct Draft {
        uint64 time;
        uint64[] blocks;
    }

    mapping(bytes32 id => Draft) private drafts;
    mapping(address rollup => Notice[]) private listed;

    event Posted(bytes32 indexed id, uint16 indexed index);

    error NotNextPart(uint256 next, uint16 parts);
    error CarrierMismatch();

    /// Takes the next part. After the last one, the checkpoint is listed.
    function post(Title calldata title, uint16 index) external {
        bytes32 id = idOf(msg.sender, title);
        Draft storage draft = drafts[id];
        if (index != draft.blocks.length || index >= title.parts) revert NotNextPart(draft.blocks.length, title.parts);
        if (title.blobs != (blobhash(0) != 0)) revert CarrierMismatch();
        if (index == 0) draft.time = uint64(block.timestamp);
        draft.blocks.push(uint64(block.number));
        if (index + 1 == title.parts) listed[title.rollup].push(Notice(title, msg.sender, draft.time));
        emit Posted(id, index);
    }

    /// The publisher is part of the id, so nobody can add a part to somebody else's checkpoint.
    function idOf(address publisher, Title calldata title) public pure returns (bytes32) {
        return keccak256(abi.encode(publisher, title));
    }

    /// The block of each part that was posted so far.
    function blocksOf(address publisher, Title calldata title) external view returns (bytes32 id, uint64[] memory blocks) {
        id = idOf(publisher, title);
        return (id, drafts[id].blocks);
    }

    /// At most `limit` of a rollup's notices, from the position `first` on.
    function notices(address rollup, uint256 first, uint256 limit) external view returns (Notice[] memory page) {
        Notice[] storage all = listed[rollup];
        uint256 left = first < all.length ? all.length - first : 0;
        page = new Notice[](left < limit ? left : limit);
        for (uint256 i = 0; i < page.length; i++) page[i] = all[first + i];
    }
}
