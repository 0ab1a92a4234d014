// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.37;

import {IVerifier} from "./Verifiers.sol";

/// This is version 2 of the contract. It has every function, event and error of
/// version 1, whose code is pinned in Holdfast.json.
///
/// What must always hold here:
/// - batch numbers run from 1 without gaps, lastVerified <= lastCommitted;
/// - each batch's parent hash and pre-root are the header hash and the post-root
///   of the batch before it, so equal roots under another header do not fit;
/// - the contract stores the header hash of each committed batch, which it computes
///   from the header's bytes; it stores nothing for numbers above the last;
/// - the contract rebuilds a proof's journal from stored hashes and a header that has
///   one of them, and pays a withdrawal only against a verified batch's header;
/// - it pays each withdrawal index once, and pays no more of a token than came in by
///   deposits and by funds for a book's balances;
/// - a freeze is final, and divides all money at the last verified batch: withdrawals
///   up to it are claimed, balances under its root exit, and deposits that it did not
///   consume are refunded. Each is paid once, and no role can hold any of them back.
///
/// A header is 274 bytes: its fields big-endian, in order, without padding.
///
///       0 version 1             1 lineage 16         17 number 8
///      25 parentHash 32        57 preRoot 32         89 postRoot 32
///     121 payloadKind 1       122 payloadHash 32    154 transitions 4
///     158 firstSequence 8     166 lastSequence 8    174 inboxFrom 8
///     182 inboxTo 8           190 inboxHash 32      222 withdrawalsRoot 32
///     254 firstTimeMs 8       262 sealTimeMs 8      270 programVersion 4

/// Where a batch's payload can be read. `size` is how many bytes follow the
/// envelope's header. Of envelopes that the transaction carries:
///   blob      commitment = keccak256 of the versioned hashes of the blobs that the
///             envelope touches; extra = first blob 1 | how many 1 | offset 4
///   calldata  commitment = keccak256 of the encoded envelope; extra = distance 4
///             from its first byte to the end of the call data
struct DaRef {
    uint8 provider;
    uint8 codec;
    bytes32 commitment;
    uint32 size;
    bytes extra;
}

/// One withdrawal as the batch's withdrawals root commits to it; `amount` is in
/// listed units.
struct Withdrawal {
    uint64 index;
    uint32 asset;
    address account;
    uint64 amount;
}

/// Proves that a withdrawal is at `position` among `count`; siblings from the leaf
/// upwards.
struct WithdrawalProof {
    uint32 position;
    uint32 count;
    bytes32[] siblings;
}

/// An account's balance of one asset under the frozen root, in listed units. A path
/// proves one record: for each branch above its leaf, from the leaf upwards, the
/// branch's label (1 byte) and the commitment of its other child (32).
struct Exit {
    uint64 account;
    uint32 asset;
    address holder; // the account's address; the treasury for account 0
    uint64 available;
    uint64 locked;
    bytes accountPath; // not read for account 0, which has no record
    bytes balancePath;
}

interface IERC20 {
    function balanceOf(address account) external view returns (uint256);
    function transfer(address to, uint256 amount) external returns (bool);
    function transferFrom(address from, address to, uint256 amount) external returns (bool);
}

contract Holdfast2 {
    /// The state that the L1 follower reads, in one call.
    struct State {
        bytes16 lineage;
        uint64 epoch;
        uint64 lastCommitted;
        uint64 lastVerified;
        bytes32 lastHash;
        bytes32 lastRoot;
        uint64 inboxConsumed;
        uint64 inboxLength;
        uint64 pausedSince; // seconds since the Unix epoch; 0 while the contract runs
        address owner;
        address submitter;
        address prover;
        address guardian;
    }

    /// What version 2 adds to the state that followers read, in one call.
    struct Terms {
        uint32 version;
        bool rollup;
        bool frozen;
        uint32 exitDeadline;
        uint64 programDelay;
        address treasury;
        uint64 inboxVerified;
        uint64 holdFrom;
        bytes32 frozenRoot;
    }

    /// The constructor's arguments that version 1 does not have.
    struct Options {
        uint32 exitDeadline;
        address treasury;
        bool rollup;
        IVerifier spare; // a second adapter of the first program version; zero for none
    }

    /// The fields that every call reads, packed into one slot.
    struct Tip {
        uint64 lastCommitted;
        uint64 lastVerified;
        uint64 inboxConsumed; // the last committed batch's inboxTo
        uint56 pausedSince; // seconds since the Unix epoch; 0 while the contract runs
        bool frozen;
    }

    /// The lineage and counter that may anchor. The lineage is zero until the first
    /// commit registers the one in its header.
    struct Epoch {
        bytes16 lineage;
        uint64 counter;
    }

    /// One adapter of a program version.
    struct Program {
        IVerifier verifier;
        uint64 activeFrom; // seconds since the Unix epoch, or RETIRED
    }

    /// A listed unit is 10**scale of the token's smallest. `held` is deposits
    /// and funds minus payments, in listed units.
    struct Token {
        address token; // zero: ether
        uint8 scale;
        uint64 held;
        bool listed;
        bool open; // takes deposits
    }

    /// What exits and refunds have paid of an asset, in listed units.
    struct Released {
        uint64 units;
        bool filled; // set by the listing, so that no user pays for a new storage slot
    }

    /// One asset's listing and amounts, as `listings` returns them.
    struct Listing {
        uint32 asset;
        address token;
        uint8 scale;
        bool open;
        uint64 held; // in listed units
        uint64 funded; // in listed units
    }

    uint32 private constant VERSION = 2;
    /// Program version 1 cannot consume an exit request, so anybody could freeze it.
    uint32 private constant MIN_PROGRAM = 2;
    uint256 private constant MAX_VERIFIERS = 4;
    uint64 private constant RETIRED = type(uint64).max;
    /// The epoch's counter may be this much above the block's timestamp.
    uint64 private constant EPOCH_LEAD = 1 << 32;
    /// An exit request's deadline grows by this much for each entry ahead of it.
    uint64 private constant TIME_PER_ENTRY = 1 seconds;
    uint8 private constant KEY_ACCOUNT = 3;
    uint8 private constant KEY_BALANCE = 4;
    uint8 private constant ENTRY_EXIT = 2;
    uint8 private constant HEADER_VERSION = 1;
    uint256 private constant HEADER_SIZE = 274;
    uint8 private constant PROVIDER_ARCHIVE = 1;
    uint8 private constant PROVIDER_BLOB = 2;
    uint8 private constant PROVIDER_CALLDATA = 3;
    uint8 private constant PROVIDER_ALTDA = 4;
    uint256 private constant MAX_BLOBS = 6;
    uint256 private constant ENVELOPE_HEADER_SIZE = 9;
    uint8 public constant MAX_SCALE = 36;
    /// Half of the rollup's 64-bit supply limit: a queued deposit that the rollup must
    /// refuse would block the queue for good.
    uint64 public constant MAX_HELD = type(uint64).max / 2;
    /// A pause holds claims back for this long and no longer.
    uint64 public constant CLAIMS_HOLD = 7 days;

    address public owner;
    address public pendingOwner;
    address public prover;
    /// The last verified batch's inboxTo. It shares the slot that a verification reads anyway.
    uint64 private inboxVerified;
    address public guardian;
    /// The first batch whose claims a pause holds. Earlier ones have been through a pause.
    uint64 private holdFrom;
    address public submitter;

    Tip private tip;
    Epoch private epoch;
    bytes32 private lastRoot;
    /// The last verified batch's post-root. It is stored so that a freeze needs no header,
    /// which the prover could outdate by verifying one more batch first.
    bytes32 private verifiedRoot;
    /// The same, set by the freeze.
    bytes32 private frozenRoot;

    /// Seconds between scheduling an adapter and its first use.
    uint64 public immutable programDelay;
    /// Seconds in which a verified batch must consume an exit request at the head of the queue.
    uint32 private immutable exitDeadline;
    /// Gets the balances of account 0, the fees, after a freeze.
    address private immutable treasury;
    /// Whether every commit must carry its payloads, in blobs or call data.
    bool private immutable rollup;
    /// The pre-root of batch 1.
    bytes32 public immutable genesisRoot;
    /// The block of the contract's creation: no event is older.
    uint64 public immutable createdBlock;

    mapping(uint64 number => bytes32) public headerHashes;
    mapping(bytes16 lineage => bool) public lineageUsed;
    /// A version's adapters in the order of their scheduling, and so of activeFrom;
    /// then empty places. A version is retired if its first adapter says so.
    mapping(uint32 version => Program[MAX_VERIFIERS]) private adapters;

    /// How many deposits and exit requests were queued, and the rolling hash after each
    /// of them; zero after none.
    uint64 public inboxLength;
    mapping(uint64 length => bytes32) public inboxHashes;
    /// An exit request's deadline, in seconds since the Unix epoch; zero for any other index.
    mapping(uint64 index => uint64) public deadlines;

    mapping(uint32 asset => Token) public tokens;
    mapping(address token => uint32) public assetOf;
    /// The amount funded, in listed units. It covers the balances of the imported order
    /// book, which were never deposited.
    mapping(uint32 asset => uint64) public funded;
    mapping(uint32 asset => Released) private releases;
    uint32[] private listed; // in the order of their listing
    /// Bit index % 256 of word index / 256 says that the withdrawal is paid.
    mapping(uint256 word => uint256) private claimed;
    mapping(uint64 account => mapping(uint32 asset => bool)) public isExited;
    mapping(uint64 index => bool) public isRefunded;
    bool private transient entered;

    event BatchCommitted(uint64 indexed number, bytes32 postRoot, bytes32 headerHash, DaRef ref);
    event BatchVerified(uint64 indexed number, bytes32 postRoot, bytes32 headerHash);
    event BatchReverted(uint64 indexed number, bytes32 headerHash);
    event LineageRegistered(bytes16 indexed lineage);
    event TakenOver(bytes16 indexed from, bytes16 indexed to, uint64 lastCommitted, bytes32 headerHash);
    event EpochAdvanced(uint64 indexed epoch);
    event ProgramScheduled(uint32 indexed version, address verifier, uint64 activeFrom);
    event ProgramRetired(uint32 indexed version);
    event TokenListed(uint32 indexed asset, address indexed token, uint8 scale);
    event DepositsOpened(uint32 indexed asset, bool open);
    event Deposited(uint64 indexed index, address indexed account, address token, uint64 amount, bytes32 inboxHash);
    event Funded(uint32 indexed asset, address indexed by, uint64 amount, uint64 total);
    event Claimed(uint64 indexed index, address indexed account, uint32 asset, uint64 amount, address recipient);
    event RolesChanged(address submitter, address prover, address guardian);
    event OwnershipOffered(address indexed owner, address indexed pendingOwner);
    event OwnershipTaken(address indexed owner);
    event Paused(address by);
    event Unpaused(address by);
    event VerifierRetired(uint32 indexed version, address verifier);
    event RangeVerified(uint64 indexed first, uint64 indexed last, bytes32 postRoot, bytes32 headerHash);
    event ExitRequested(
        uint64 indexed index, address indexed sender, uint64 account, uint32 asset, uint64 deadline, bytes32 inboxHash
    );
    event Frozen(uint64 lastVerified, bytes32 root, uint64 inboxConsumed);
    event Exited(uint64 indexed account, address indexed holder, uint32 asset, uint64 amount, address recipient);
    event Refunded(uint64 indexed index, address indexed account, uint32 asset, uint64 amount, address recipient);

    error NotOwner(address caller);
    error NotPendingOwner(address caller);
    error NotSubmitter(address caller);
    error NotProver(address caller);
    error NotGuardian(address caller);
    error NotRecipient(address caller, address account);
    error ZeroAddress();
    error IsPaused();
    error IsNotPaused();
    error Reentered();
    error NothingToCommit();
    error NothingToVerify();
    error ReferencesMismatch(uint256 headers, uint256 refs);
    error ProofsMismatch(uint256 headers, uint256 proofs);
    error HeaderLength(uint256 length);
    error HeaderVersionUnknown(uint8 version);
    error HeaderMismatch(uint64 number, bytes32 expected, bytes32 given);
    error LineageZero();
    error LineageReused(bytes16 lineage);
    error LineageMismatch(bytes16 registered, bytes16 given);
    error EpochTooOld(uint64 last, uint64 given);
    error NumberMismatch(uint64 expected, uint64 given);
    error ParentMismatch(uint64 number, bytes32 expected, bytes32 given);
    error PreRootMismatch(uint64 number, bytes32 expected, bytes32 given);
    error InboxMismatch(uint64 number, uint64 expected, uint64 from, uint64 to);
    error InboxHashMismatch(uint64 number, uint64 to, bytes32 expected, bytes32 given);
    error ProviderUnsupported(uint64 number, uint8 provider);
    error ReferenceMalformed(uint64 number);
    error BlobMissing(uint64 number, uint256 blob);
    error BlobUnnamed(uint256 blob);
    error CalldataUnnamed(uint256 size);
    error CommitmentMismatch(uint64 number, bytes32 expected, bytes32 given);
    error ProgramUnknown(uint32 version);
    error ProgramExists(uint32 version);
    error NotAVerifier(address verifier);
    error NotCommitted(uint64 number, uint64 lastCommitted);
    error NotVerified(uint64 number, uint64 lastVerified);
    error AlreadyVerified(uint64 number, uint64 lastVerified);
    error NotNext(uint64 expected, uint64 given);
    error AssetZero();
    error AssetListed(uint32 asset);
    error AssetUnknown(uint32 asset);
    error TokenUnknown(address token);
    error TokenExists(address token, uint32 asset);
    error NotAToken(address token);
    error ScaleTooLarge(uint8 scale);
    error DepositsClosed(uint32 asset);
    error AmountZero();
    error AmountNotWhole(uint256 amount, uint256 unit);
    error AmountTooLarge(uint256 amount, uint64 held);
    error FundedMismatch(uint32 asset, uint64 expected, uint64 given);
    error TransferFailed(address token);
    error TransferIncomplete(uint256 expected, uint256 received);
    error ProofMalformed(uint32 position, uint32 count, uint256 siblings);
    error ProofInvalid(bytes32 expected, bytes32 given);
    error AlreadyClaimed(uint64 index);
    error HeldTooLittle(uint32 asset, uint64 held, uint64 amount);
    error TransferReverted(address token, bytes reason);
    error EpochTooHigh(uint64 limit, uint64 given);
    error ProgramTooOld(uint32 version);
    error VerifierExists(uint32 version, address verifier);
    error VerifierUnknown(uint32 version, address verifier);
    error TooManyVerifiers(uint32 version);
    error DeadlineZero();
    error IsFrozen();
    error IsNotFrozen();
    error NotAnExitRequest(uint64 index);
    error NotLate(uint64 index, uint64 deadline);
    error AlreadyConsumed(uint64 index, uint64 inboxVerified);
    error NotTreasury(address holder);
    error PathMalformed();
    error AlreadyExited(uint64 account, uint32 asset);
    error DepositMismatch(uint64 index);
    error AlreadyRefunded(uint64 index);

    modifier onlyOwner() {
        if (msg.sender != owner) revert NotOwner(msg.sender);
        _;
    }

    modifier onlyGuardian() {
        if (msg.sender != guardian) revert NotGuardian(msg.sender);
        _;
    }

    modifier whenNotFrozen() {
        if (tip.frozen) revert IsFrozen();
        _;
    }

    /// A freeze ends the effect of a pause, because the owner who could end it may be gone.
    modifier whenNotPaused() {
        if (tip.pausedSince != 0 && !tip.frozen) revert IsPaused();
        _;
    }

    /// Reentrancy guard for every function that moves value, since it runs a token's
    /// code.
    modifier locked() {
        if (entered) revert Reentered();
        entered = true;
        _;
        entered = false;
    }

    /// `genesisRoot_` is the pre-root of batch 1: zero, the root of the empty state, or
    /// that of an order book that the history begins with.
    constructor(
        address owner_,
        address submitter_,
        address prover_,
        address guardian_,
        bytes32 genesisRoot_,
        uint32 programVersion,
        IVerifier verifier,
        uint64 programDelay_,
        Options memory options
    ) {
        if (owner_ == address(0) || address(verifier) == address(0) || options.treasury == address(0)) {
            revert ZeroAddress();
        }
        if (options.exitDeadline == 0) revert DeadlineZero();
        exitDeadline = options.exitDeadline;
        treasury = options.treasury;
        rollup = options.rollup;
        owner = owner_;
        emit OwnershipTaken(owner_);
        _setRoles(submitter_, prover_, guardian_);
        programDelay = programDelay_;
        genesisRoot = genesisRoot_;
        createdBlock = uint64(block.number);
        lastRoot = genesisRoot_;
        verifiedRoot = genesisRoot_;
        _addAdapter(programVersion, verifier, 0);
        if (address(options.spare) != address(0)) _addAdapter(programVersion, options.spare, 0);
    }

    // ---- batches ----

    /// The state that a commit carries from one batch to the next.
    struct Walk {
        uint64 number;
        uint64 inbox;
        bytes16 lineage;
        bytes32 hash;
        bytes32 root;
        uint256 blobs; // of the transaction, named so far
        bool cargo; // whether an envelope in call data was named
        uint256 left; // bytes of call data behind the last one
    }

    /// Commits one or more whole batches that follow the last one. Envelopes come as
    /// the transaction's blobs, or concatenated at the end of its call data; a
    /// reference names each of them.
    function commitBatches(uint64 counter, bytes[] calldata headers, DaRef[] calldata refs)
        external
        whenNotFrozen
        whenNotPaused
    {
        if (msg.sender != submitter) revert NotSubmitter(msg.sender);
        if (headers.length == 0) revert NothingToCommit();
        if (headers.length != refs.length) revert ReferencesMismatch(headers.length, refs.length);
        Tip memory t = tip;
        // The fields that are not set below begin at zero.
        // slither-disable-next-line uninitialized-local
        Walk memory w;
        w.number = t.lastCommitted;
        w.inbox = t.inboxConsumed;
        w.hash = headerHashes[w.number];
        w.root = lastRoot;
        w.lineage = _claimEpoch(counter, headers[0]);
        for (uint256 i = 0; i < headers.length; i++) {
            _commit(w, headers[i]);
            _reference(w, refs[i]);
            emit BatchCommitted(w.number, w.root, w.hash, refs[i]);
        }
        if (blobhash(w.blobs) != 0) revert BlobUnnamed(w.blobs);
        if (w.left != 0) revert CalldataUnnamed(w.left);
        t.lastCommitted = w.number;
        t.inboxConsumed = w.inbox;
        tip = t;
        lastRoot = w.root;
    }

    /// Moves the epoch's counter on to `counter` and returns its lineage; the first
    /// commit registers its own. The counter's limit rises with time: whatever a stolen
    /// key has set, the next counter is valid a second later. A limit on each jump
    /// would not do, because a cluster that has followed several jumps could not
    /// commit after a change of submitter has reset the counter.
    function _claimEpoch(uint64 counter, bytes calldata first) private returns (bytes16) {
        Epoch memory e = epoch;
        if (e.lineage != 0 && counter == e.counter) return e.lineage;
        if (counter < e.counter) revert EpochTooOld(e.counter, counter);
        uint64 limit = uint64(block.timestamp) + EPOCH_LEAD;
        if (counter > limit) revert EpochTooHigh(limit, counter);
        if (e.lineage == 0) {
            if (first.length != HEADER_SIZE) revert HeaderLength(first.length);
            e.lineage = bytes16(_word(first, 1));
            if (e.lineage == 0) revert LineageZero();
            lineageUsed[e.lineage] = true;
            emit LineageRegistered(e.lineage);
        }
        if (counter > e.counter) emit EpochAdvanced(counter);
        e.counter = counter;
        epoch = e;
        return e.lineage;
    }

    /// Checks that `h` follows the batch that `w` stands at, and takes it.
    function _commit(Walk memory w, bytes calldata h) private {
        if (h.length != HEADER_SIZE) revert HeaderLength(h.length);
        if (uint8(h[0]) != HEADER_VERSION) revert HeaderVersionUnknown(uint8(h[0]));
        if (bytes16(_word(h, 1)) != w.lineage) revert LineageMismatch(w.lineage, bytes16(_word(h, 1)));
        uint64 number = _u64(h, 17);
        if (number != w.number + 1) revert NumberMismatch(w.number + 1, number);
        if (_word(h, 25) != w.hash) revert ParentMismatch(number, w.hash, _word(h, 25));
        if (_word(h, 57) != w.root) revert PreRootMismatch(number, w.root, _word(h, 57));
        uint64 to = _u64(h, 182);
        if (_u64(h, 174) != w.inbox || to < w.inbox) revert InboxMismatch(number, w.inbox, _u64(h, 174), to);
        bytes32 expected = inboxHashes[to];
        // No hash is stored for positions beyond the end of the queue.
        if (_word(h, 190) != expected || (to != 0 && expected == 0)) {
            revert InboxHashMismatch(number, to, expected, _word(h, 190));
        }
        _activeAdapters(_u32(h, 270));
        w.number = number;
        w.inbox = to;
        w.root = _word(h, 89);
        w.hash = sha256(h);
        headerHashes[number] = w.hash;
    }

    /// Checks a reference as far as the transaction allows: for blobs and call data,
    /// that the transaction carries them, in the order of the batches.
    function _reference(Walk memory w, DaRef calldata ref) private view {
        if (ref.provider == PROVIDER_BLOB) _blobs(w, ref);
        else if (ref.provider == PROVIDER_CALLDATA) _calldata(w, ref);
        else if (rollup || (ref.provider != PROVIDER_ARCHIVE && ref.provider != PROVIDER_ALTDA)) {
            revert ProviderUnsupported(w.number, ref.provider);
        }
    }

    /// Two envelopes may share a blob where they meet.
    function _blobs(Walk memory w, DaRef calldata ref) private view {
        if (ref.extra.length != 6) revert ReferenceMalformed(w.number);
        uint256 first = uint8(ref.extra[0]);
        uint256 count = uint8(ref.extra[1]);
        if (count == 0 || first + count > MAX_BLOBS || (first != w.blobs && first + 1 != w.blobs)) {
            revert ReferenceMalformed(w.number);
        }
        bytes32[] memory hashes = new bytes32[](count);
        for (uint256 i = 0; i < count; i++) {
            hashes[i] = blobhash(first + i);
            if (hashes[i] == 0) revert BlobMissing(w.number, first + i);
        }
        bytes32 commitment = keccak256(abi.encodePacked(hashes));
        if (ref.commitment != commitment) revert CommitmentMismatch(w.number, commitment, ref.commitment);
        w.blobs = first + count;
    }

    function _calldata(Walk memory w, DaRef calldata ref) private pure {
        if (ref.extra.length != 4) revert ReferenceMalformed(w.number);
        uint256 left = _u32(ref.extra, 0);
        uint256 size = ENVELOPE_HEADER_SIZE + uint256(ref.size);
        if (left > msg.data.length || size > left || (w.cargo && left != w.left)) revert ReferenceMalformed(w.number);
        uint256 start = msg.data.length - left;
        bytes32 commitment = keccak256(msg.data[start:start + size]);
        if (ref.commitment != commitment) revert CommitmentMismatch(w.number, commitment, ref.commitment);
        w.cargo = true;
        w.left = left - size;
    }

    /// Verifies batches from `first` on, in order. Each needs its committed header and
    /// a proof.
    function verifyBatches(uint64 first, bytes[] calldata headers, bytes[] calldata proofs)
        external
        whenNotFrozen
        whenNotPaused
    {
        if (msg.sender != prover) revert NotProver(msg.sender);
        if (headers.length == 0) revert NothingToVerify();
        if (headers.length != proofs.length) revert ProofsMismatch(headers.length, proofs.length);
        Tip memory t = tip;
        if (first != t.lastVerified + 1) revert NotNext(t.lastVerified + 1, first);
        for (uint256 i = 0; i < headers.length; i++) {
            uint64 number = t.lastVerified + 1;
            if (number > t.lastCommitted) revert NotCommitted(number, t.lastCommitted);
            bytes calldata h = headers[i];
            bytes32 hash = _committed(number, h);
            _verify(_u32(h, 270), _journal(hash, h), proofs[i]);
            emit BatchVerified(number, _word(h, 89), hash);
            t.lastVerified = number;
        }
        _setVerified(t.lastVerified, headers[headers.length - 1]);
    }

    /// Verifies all batches after the last verified one, up to the one with this header, by
    /// one proof. Each header holds its parent's hash, so the two hashes in the journal pin
    /// every batch between them. The program refuses a range with two program versions.
    function verifyRange(bytes calldata lastHeader, bytes calldata proof) external whenNotFrozen whenNotPaused {
        if (msg.sender != prover) revert NotProver(msg.sender);
        Tip memory t = tip;
        uint64 last = _u64(lastHeader, 17); // trusted only after _committed
        if (lastHeader.length != HEADER_SIZE) revert HeaderLength(lastHeader.length);
        if (last <= t.lastVerified) revert AlreadyVerified(last, t.lastVerified);
        if (last > t.lastCommitted) revert NotCommitted(last, t.lastCommitted);
        bytes32 hash = _committed(last, lastHeader);
        uint32 version = _u32(lastHeader, 270);
        // 96 bytes, so that it cannot pass for the journal of a batch.
        bytes memory statement =
            abi.encodePacked(headerHashes[t.lastVerified], hash, uint64(block.chainid), address(this), version);
        _verify(version, statement, proof);
        emit RangeVerified(t.lastVerified + 1, last, _word(lastHeader, 89), hash);
        _setVerified(last, lastHeader);
    }

    /// The verifiers were called statically: nothing has changed since the caller read the tip.
    function _setVerified(uint64 number, bytes calldata h) private {
        tip.lastVerified = number;
        inboxVerified = _u64(h, 182);
        verifiedRoot = _word(h, 89);
    }

    /// Returns if one of the version's active adapters accepts the proof, so that a spare
    /// takes over without a transaction. Otherwise it reverts with the first one's reason.
    function _verify(uint32 version, bytes memory statement, bytes calldata proof) private view {
        Program[MAX_VERIFIERS] storage list = _activeAdapters(version);
        bytes memory refusal = "";
        for (uint256 i = 0; i < MAX_VERIFIERS && _isActive(list[i]); i++) {
            try list[i].verifier.verify(statement, proof) {
                return;
            } catch (bytes memory reason) {
                if (i == 0) refusal = reason;
            }
        }
        assembly ("memory-safe") {
            revert(add(refusal, 32), mload(refusal))
        }
    }

    /// Takes back every batch from `from` on, none of which may be verified.
    /// `parent` is the header of the batch before, empty if there is none: the
    /// contract goes back to its root and its position in the inbox.
    function revertBatches(uint64 from, bytes calldata parent) external onlyGuardian whenNotFrozen {
        Tip memory t = tip;
        if (from <= t.lastVerified) revert AlreadyVerified(from, t.lastVerified);
        if (from > t.lastCommitted) revert NotCommitted(from, t.lastCommitted);
        for (uint64 n = from; n <= t.lastCommitted; n++) {
            emit BatchReverted(n, headerHashes[n]);
            delete headerHashes[n];
        }
        (lastRoot, t.inboxConsumed) = _stateAfter(from - 1, parent);
        t.lastCommitted = from - 1;
        tip = t;
    }

    /// The root and the inbox position after a committed batch, from its header `h`.
    /// Number 0 stands for the genesis, whose header is empty.
    function _stateAfter(uint64 number, bytes calldata h) private view returns (bytes32 root, uint64 inbox) {
        // A batch's number is no balance or time; it only shares a struct with one.
        // slither-disable-next-line incorrect-equality
        if (number == 0) {
            if (h.length != 0) revert HeaderLength(h.length);
            return (genesisRoot, 0);
        }
        _committed(number, h);
        return (_word(h, 89), _u64(h, 182));
    }

    /// Hands the contract to the lineage of a recovered cluster. The old lineage's
    /// pending transactions then revert. A lineage can never return, so they stay
    /// invalid.
    function takeOver(bytes16 to, uint64 expectedLast, bytes32 expectedHash) external onlyGuardian whenNotFrozen {
        if (to == 0) revert LineageZero();
        if (lineageUsed[to]) revert LineageReused(to);
        Tip memory t = tip;
        if (expectedLast != t.lastCommitted) revert NumberMismatch(t.lastCommitted, expectedLast);
        bytes32 hash = headerHashes[expectedLast];
        if (expectedHash != hash) revert HeaderMismatch(expectedLast, hash, expectedHash);
        lineageUsed[to] = true;
        emit TakenOver(epoch.lineage, to, expectedLast, hash);
        epoch = Epoch({lineage: to, counter: 0});
    }

    /// The contract's state and one batch's header hash in a single call, so that
    /// both are of the same block. The hash is zero if the batch is not committed.
    function inspect(uint64 number) external view returns (State memory state, bytes32 headerHash) {
        Tip memory t = tip;
        state = State({
            lineage: epoch.lineage,
            epoch: epoch.counter,
            lastCommitted: t.lastCommitted,
            lastVerified: t.lastVerified,
            lastHash: headerHashes[t.lastCommitted],
            lastRoot: lastRoot,
            inboxConsumed: t.inboxConsumed,
            inboxLength: inboxLength,
            pausedSince: t.pausedSince,
            owner: owner,
            submitter: submitter,
            prover: prover,
            guardian: guardian
        });
        headerHash = headerHashes[number];
    }

    /// Version 1 does not have this function, and reverts without data.
    function terms() external view returns (Terms memory) {
        return Terms({
            version: VERSION,
            rollup: rollup,
            frozen: tip.frozen,
            exitDeadline: exitDeadline,
            programDelay: programDelay,
            treasury: treasury,
            inboxVerified: inboxVerified,
            holdFrom: holdFrom,
            frozenRoot: frozenRoot
        });
    }

    /// The journal that the program must have written for the batch with this
    /// header, on this chain and for this contract; 249 bytes.
    function journal(bytes calldata h) external view returns (bytes memory) {
        if (h.length != HEADER_SIZE) revert HeaderLength(h.length);
        return _journal(sha256(h), h);
    }

    function _journal(bytes32 hash, bytes calldata h) private view returns (bytes memory) {
        // The slices have fixed lengths.
        // slither-disable-next-line encode-packed-collision
        return abi.encodePacked(
            hash, h[57:154], h[174:254], h[17:25], uint64(block.chainid), address(this), h[270:274]
        );
    }

    /// The hash of `h`, which must be the header that was committed.
    function _committed(uint64 number, bytes calldata h) private view returns (bytes32 hash) {
        if (h.length != HEADER_SIZE) revert HeaderLength(h.length);
        hash = sha256(h);
        if (headerHashes[number] != hash) revert HeaderMismatch(number, headerHashes[number], hash);
    }

    // The caller checked the length; what lies behind the field is shifted out.

    function _word(bytes calldata b, uint256 offset) private pure returns (bytes32 w) {
        assembly ("memory-safe") {
            w := calldataload(add(b.offset, offset))
        }
    }

    function _u64(bytes calldata b, uint256 offset) private pure returns (uint64) {
        return uint64(bytes8(_word(b, offset)));
    }

    function _u32(bytes calldata b, uint256 offset) private pure returns (uint32) {
        return uint32(bytes4(_word(b, offset)));
    }

    // ---- inbox ----

    /// Lists a token for deposits and withdrawals under the rollup's asset id,
    /// for good. `scale`: how many of the token's decimals the rollup does not
    /// carry. The rollup must have registered the asset with this token before.
    function listToken(uint32 asset, address token, uint8 scale) external onlyOwner {
        if (asset == 0) revert AssetZero();
        if (tokens[asset].listed) revert AssetListed(asset);
        if (assetOf[token] != 0) revert TokenExists(token, assetOf[token]);
        if (token != address(0) && token.code.length == 0) revert NotAToken(token);
        if (scale > MAX_SCALE) revert ScaleTooLarge(scale);
        tokens[asset] = Token({token: token, scale: scale, held: 0, listed: true, open: true});
        assetOf[token] = asset;
        releases[asset].filled = true;
        listed.push(asset);
        emit TokenListed(asset, token, scale);
    }

    /// Every listed asset, in the order of the listing.
    function listings() external view returns (Listing[] memory all) {
        all = new Listing[](listed.length);
        for (uint256 i = 0; i < all.length; i++) {
            uint32 asset = listed[i];
            Token memory t = tokens[asset];
            all[i] = Listing({
                asset: asset, token: t.token, scale: t.scale, open: t.open, held: t.held, funded: funded[asset]
            });
        }
    }

    /// Stops or opens the deposits of one token; claims go on.
    function openDeposits(uint32 asset, bool open) external onlyOwner {
        if (!tokens[asset].listed) revert AssetUnknown(asset);
        tokens[asset].open = open;
        emit DepositsOpened(asset, open);
    }

    /// Queues the ether sent along for `account`.
    function depositETH(address account) external payable whenNotPaused locked {
        _queue(address(0), account, msg.value);
    }

    /// Queues `amount` of a token's smallest units, which the caller must have
    /// approved. All of it must arrive: a token that keeps a fee is refused.
    function depositToken(address token, address account, uint256 amount) external whenNotPaused locked {
        if (token == address(0)) revert TokenUnknown(token);
        _queue(token, account, amount);
        _collect(token, amount);
    }

    function _queue(address token, address account, uint256 amount) private whenNotFrozen {
        if (account == address(0)) revert ZeroAddress();
        (uint32 asset, Token memory t) = _tokenOf(token);
        if (!t.open) revert DepositsClosed(asset);
        uint64 units = _hold(asset, t, amount);
        uint64 index = inboxLength;
        bytes32 hash = _depositHash(index, token, account, units);
        _append(index, hash);
        emit Deposited(index, account, token, units, hash);
    }

    /// The input has 88 bytes and that of an exit request 73, so neither passes for the other.
    function _depositHash(uint64 index, address token, address account, uint64 units) private view returns (bytes32) {
        return sha256(abi.encodePacked(inboxHashes[index], index, token, account, units));
    }

    function _append(uint64 index, bytes32 hash) private {
        inboxHashes[index + 1] = hash;
        inboxLength = index + 1;
    }

    /// Adds the attached ether to the contract's holdings without crediting an account.
    /// It covers the balances of the imported order book, which are owed but were never
    /// deposited. Anybody may fund; there is no refund. `before` is the amount funded
    /// so far, so that a call sent twice counts once.
    function fundETH(uint64 before) external payable whenNotPaused locked {
        _fund(address(0), msg.value, before);
    }

    /// The same with `amount` of a token's smallest units, which the caller must
    /// have approved.
    function fundToken(address token, uint256 amount, uint64 before) external whenNotPaused locked {
        if (token == address(0)) revert TokenUnknown(token);
        _fund(token, amount, before);
        _collect(token, amount);
    }

    /// Payments continue where deposits are closed, and after a freeze, so funds may still come.
    function _fund(address token, uint256 amount, uint64 before) private {
        (uint32 asset, Token memory t) = _tokenOf(token);
        uint64 total = funded[asset];
        if (before != total) revert FundedMismatch(asset, total, before);
        uint64 units = _hold(asset, t, amount);
        // No book has more of an asset than that.
        if (units > MAX_HELD - total) revert AmountTooLarge(amount, total);
        total += units;
        funded[asset] = total;
        emit Funded(asset, msg.sender, units, total);
    }

    function _tokenOf(address token) private view returns (uint32 asset, Token memory t) {
        asset = assetOf[token];
        if (asset == 0) revert TokenUnknown(token);
        t = tokens[asset];
    }

    /// Counts `amount` of a token's smallest units as held; gives the listed units.
    function _hold(uint32 asset, Token memory t, uint256 amount) private returns (uint64) {
        uint256 unit = 10 ** uint256(t.scale);
        if (amount == 0) revert AmountZero();
        if (amount % unit != 0) revert AmountNotWhole(amount, unit);
        uint256 units = amount / unit;
        if (units > MAX_HELD - t.held) revert AmountTooLarge(amount, t.held);
        tokens[asset].held = t.held + uint64(units);
        return uint64(units);
    }

    /// Takes `amount` of a token from the caller, of which all must arrive.
    // The callers hold the lock, so no payment or other deposit changes the balance in between.
    // slither-disable-next-line reentrancy-balance
    function _collect(address token, uint256 amount) private {
        uint256 before = IERC20(token).balanceOf(address(this));
        _pay(token, abi.encodeCall(IERC20.transferFrom, (msg.sender, address(this), amount)));
        uint256 received = IERC20(token).balanceOf(address(this)) - before;
        if (received != amount) revert TransferIncomplete(amount, received);
    }

    // ---- withdrawals ----

    /// Pays one withdrawal of a verified batch, once. Any caller can have it paid to
    /// the withdrawal's account; only that account can name another recipient.
    function claim(bytes calldata header, Withdrawal calldata w, WithdrawalProof calldata p, address recipient)
        external
        locked
    {
        Tip memory t = tip;
        uint64 number = _u64(header, 17); // trusted only after _committed
        if (t.pausedSince != 0 && !t.frozen && number >= holdFrom && block.timestamp < t.pausedSince + CLAIMS_HOLD) {
            revert IsPaused();
        }
        _checkRecipient(w.account, recipient);
        if (header.length != HEADER_SIZE) revert HeaderLength(header.length);
        if (number > t.lastVerified) revert NotVerified(number, t.lastVerified);
        _committed(number, header);
        bytes32 root = _withdrawalsRoot(w, p);
        if (root != _word(header, 222)) revert ProofInvalid(_word(header, 222), root);

        uint256 word = claimed[w.index >> 8];
        uint256 bit = 1 << (w.index & 255);
        if (word & bit != 0) revert AlreadyClaimed(w.index);
        claimed[w.index >> 8] = word | bit;
        emit Claimed(w.index, w.account, w.asset, w.amount, recipient);
        _payOut(w.asset, w.amount, recipient);
    }

    /// Only the address to which money is owed can have it paid to another one.
    function _checkRecipient(address owed, address recipient) private view {
        if (recipient == address(0)) revert ZeroAddress();
        if (recipient != owed && msg.sender != owed) revert NotRecipient(msg.sender, owed);
    }

    /// Pays listed units out of what the contract holds. The caller has marked them as paid.
    function _payOut(uint32 asset, uint64 units, address recipient) private {
        Token memory t = tokens[asset];
        if (!t.listed) revert AssetUnknown(asset);
        if (units > t.held) revert HeldTooLittle(asset, t.held, units);
        tokens[asset].held = t.held - units;
        uint256 amount = uint256(units) * 10 ** uint256(t.scale);
        if (t.token == address(0)) {
            // _checkRecipient has made sure that the recipient is owed this, or named by who is.
            // slither-disable-next-line arbitrary-send-eth
            (bool ok, bytes memory reason) = recipient.call{value: amount}("");
            if (!ok) _failTransfer(address(0), reason);
        } else {
            _pay(t.token, abi.encodeCall(IERC20.transfer, (recipient, amount)));
        }
    }

    /// Whether the withdrawal with this index is paid.
    function isClaimed(uint64 index) external view returns (bool) {
        return claimed[index >> 8] & (1 << (index & 255)) != 0;
    }

    /// The withdrawals root that `w` and `p` lead to. Package batch has the tree.
    function _withdrawalsRoot(Withdrawal calldata w, WithdrawalProof calldata p) private view returns (bytes32 h) {
        uint256 levels = 0;
        while (uint256(1) << levels < p.count) levels++;
        if (p.position >= p.count || p.siblings.length != levels) {
            revert ProofMalformed(p.position, p.count, p.siblings.length);
        }
        h = sha256(abi.encodePacked(uint8(0x10), w.index, w.asset, w.account, w.amount));
        uint256 place = p.position;
        for (uint256 i = 0; i < levels; i++) {
            h = place & 1 == 0 ? _pair(h, p.siblings[i]) : _pair(p.siblings[i], h);
            place >>= 1;
        }
        return sha256(abi.encodePacked(uint8(0x12), p.count, h));
    }

    /// SHA-256 of 0x11, left and right; by hand, because a claim pays for each.
    function _pair(bytes32 left, bytes32 right) private view returns (bytes32 h) {
        assembly ("memory-safe") {
            let free := mload(0x40)
            mstore8(free, 0x11)
            mstore(add(free, 1), left)
            mstore(add(free, 33), right)
            // The precompile fails only if it runs out of gas.
            if iszero(staticcall(gas(), 2, free, 65, 0, 32)) { revert(0, 0) }
            h := mload(0)
        }
    }

    /// Calls a token that may return a bool, or nothing.
    function _pay(address token, bytes memory data) private {
        if (token.code.length == 0) revert NotAToken(token);
        (bool ok, bytes memory out) = token.call(data);
        if (!ok) _failTransfer(token, out);
        if (out.length != 0 && (out.length < 32 || uint256(bytes32(out)) != 1)) revert TransferFailed(token);
    }

    /// The reason is wrapped, so that a token cannot pass its error off as one of this contract.
    function _failTransfer(address token, bytes memory reason) private pure {
        if (reason.length == 0) revert TransferFailed(token);
        revert TransferReverted(token, reason);
    }

    // ---- exits ----

    /// Queues a request to withdraw an account's whole balance of an asset to the
    /// caller. The rollup honours it if the caller is the account's address, and
    /// otherwise consumes it without effect. A pause does not stop requests. The
    /// deadline grows with the unverified entries ahead, so that a flood of them
    /// cannot freeze an exchange that works through its queue.
    function requestExit(uint64 account, uint32 asset) external whenNotFrozen {
        if (!tokens[asset].listed) revert AssetUnknown(asset);
        uint64 index = inboxLength;
        uint64 deadline = uint64(block.timestamp) + exitDeadline + (index - inboxVerified) * TIME_PER_ENTRY;
        bytes32 hash = sha256(abi.encodePacked(inboxHashes[index], index, ENTRY_EXIT, msg.sender, account, asset));
        _append(index, hash);
        deadlines[index] = deadline;
        emit ExitRequested(index, msg.sender, account, asset, deadline, hash);
    }

    /// Ends commits, verifications and deposits for good, if the exit request at `index`
    /// is past its deadline and no verified batch has consumed it. A batch that is only
    /// committed counts for nothing: it is unproven, and the guardian can revert it.
    function freeze(uint64 index) external whenNotFrozen {
        uint64 deadline = deadlines[index];
        if (deadline == 0) revert NotAnExitRequest(index);
        if (index < inboxVerified) revert AlreadyConsumed(index, inboxVerified);
        if (block.timestamp <= deadline) revert NotLate(index, deadline);
        tip.frozen = true;
        frozenRoot = verifiedRoot;
        emit Frozen(tip.lastVerified, verifiedRoot, inboxVerified);
    }

    /// After a freeze, pays an account's balance of an asset, once, with the part that
    /// resting orders have locked. The recipient is chosen as in `claim`.
    function exit(Exit calldata e, address recipient) external locked {
        // Only a freeze sets the root, which the proofs read anyway: an exit does not pay to read the tip.
        if (frozenRoot == 0 && !tip.frozen) revert IsNotFrozen();
        _checkRecipient(e.holder, recipient);
        if (isExited[e.account][e.asset]) revert AlreadyExited(e.account, e.asset);
        if (e.account != 0) {
            _checkRecord(abi.encodePacked(KEY_ACCOUNT, e.account), abi.encodePacked(e.holder, uint8(0)), e.accountPath);
        } else if (e.holder != treasury) {
            revert NotTreasury(e.holder);
        }
        _checkRecord(
            abi.encodePacked(KEY_BALANCE, e.account, e.asset), abi.encodePacked(e.available, e.locked), e.balancePath
        );
        isExited[e.account][e.asset] = true;
        uint64 units = e.available + e.locked;
        releases[e.asset].units += units;
        emit Exited(e.account, e.holder, e.asset, units, recipient);
        _payOut(e.asset, units, recipient);
    }

    /// After a freeze, pays a deposit that no verified batch consumed back to the account
    /// that it was for, once. The arguments are those of its Deposited event.
    function refund(uint64 index, address token, address account, uint64 amount, address recipient) external locked {
        if (!tip.frozen) revert IsNotFrozen();
        _checkRecipient(account, recipient);
        if (index < inboxVerified) revert AlreadyConsumed(index, inboxVerified);
        if (_depositHash(index, token, account, amount) != inboxHashes[index + 1]) revert DepositMismatch(index);
        if (isRefunded[index]) revert AlreadyRefunded(index);
        isRefunded[index] = true;
        uint32 asset = assetOf[token];
        releases[asset].units += amount;
        emit Refunded(index, account, asset, amount, recipient);
        _payOut(asset, amount, recipient);
    }

    /// What exits and refunds have paid of an asset, in listed units.
    function released(uint32 asset) external view returns (uint64) {
        return releases[asset].units;
    }

    /// Reverts unless the state tree under the frozen root has this record; formats.md
    /// has the tree. The hash inputs of leaves and branches both have 64 bytes, and only
    /// the label in a commitment tells them apart. So the caller supplies neither the
    /// leaf's label nor the sides, which are the key's bits, and labels must fall.
    function _checkRecord(bytes memory key, bytes memory value, bytes calldata path) private view {
        if (path.length % 33 != 0) revert PathMalformed();
        bytes32 bits = bytes32(key);
        bytes32 first = bytes32(key.length << 248) | bits >> 8;
        bytes32 second = bytes32((0x100 | value.length) << 240) | bytes32(value) >> 16;
        bytes32 node;
        bool falling = true;
        // By hand, because an exit pays for some 50 branches.
        assembly ("memory-safe") {
            // The label in 2 bytes, then the first 30 of the SHA-256 of the scratch space.
            function labelled(label) -> c {
                // The precompile fails only if it runs out of gas.
                if iszero(staticcall(gas(), 2, 0, 64, 0, 32)) { revert(0, 0) }
                c := or(shl(240, label), shr(16, mload(0)))
            }
            mstore(0, first)
            mstore(32, second)
            node := labelled(0xffff)
            let below := 248
            let end := add(path.offset, path.length)
            for { let p := path.offset } lt(p, end) { p := add(p, 33) } {
                let label := byte(0, calldataload(p))
                falling := and(falling, lt(label, below))
                below := label
                let side := and(shr(250, shl(label, bits)), 32) // the key's bit, as an offset
                mstore(side, node)
                mstore(sub(32, side), calldataload(add(p, 1)))
                node := labelled(label)
            }
        }
        if (!falling) revert PathMalformed();
        if (node != frozenRoot) revert ProofInvalid(frozenRoot, node);
    }

    // ---- programs ----

    /// Schedules the first adapter of a new program version.
    function scheduleProgram(uint32 version, IVerifier verifier) external onlyOwner {
        if (address(verifier).code.length == 0) revert NotAVerifier(address(verifier));
        if (address(adapters[version][0].verifier) != address(0)) revert ProgramExists(version);
        _addAdapter(version, verifier, programDelay);
    }

    /// Schedules a spare adapter of a program version. It decides about payments as the
    /// first one does, so it has the same delay and the same event.
    function scheduleVerifier(uint32 version, IVerifier verifier) external onlyOwner {
        if (address(verifier).code.length == 0) revert NotAVerifier(address(verifier));
        _scheduledAdapters(version);
        _addAdapter(version, verifier, programDelay);
    }

    function _addAdapter(uint32 version, IVerifier verifier, uint64 delay) private {
        if (version < MIN_PROGRAM) revert ProgramTooOld(version);
        Program[MAX_VERIFIERS] storage list = adapters[version];
        uint256 i = 0;
        while (address(list[i].verifier) != address(0)) {
            if (address(list[i].verifier) == address(verifier)) revert VerifierExists(version, address(verifier));
            if (++i == MAX_VERIFIERS) revert TooManyVerifiers(version);
        }
        uint64 activeFrom = uint64(block.timestamp) + delay;
        list[i] = Program(verifier, activeFrom);
        emit ProgramScheduled(version, address(verifier), activeFrom);
    }

    /// Retires a program version with all its adapters, at once and for good, if its key
    /// proved wrong. Its unverified batches can then only be reverted.
    function retireProgram(uint32 version) public onlyOwner {
        if (address(adapters[version][0].verifier) == address(0)) revert ProgramUnknown(version);
        adapters[version][0].activeFrom = RETIRED;
        emit ProgramRetired(version);
    }

    /// Retires one adapter at once. The others keep their order and their times. Retiring
    /// the only one retires the version.
    function retireVerifier(uint32 version, IVerifier verifier) external onlyOwner {
        Program[MAX_VERIFIERS] storage list = _scheduledAdapters(version);
        uint256 i = 0;
        while (i < MAX_VERIFIERS && address(list[i].verifier) != address(verifier)) i++;
        if (i == MAX_VERIFIERS || address(verifier) == address(0)) revert VerifierUnknown(version, address(verifier));
        emit VerifierRetired(version, address(verifier));
        if (address(list[1].verifier) == address(0)) return retireProgram(version);
        for (; i + 1 < MAX_VERIFIERS; i++) list[i] = list[i + 1];
        delete list[i];
    }

    /// A version's first adapter.
    function programs(uint32 version) external view returns (IVerifier verifier, uint64 activeFrom) {
        Program storage first = adapters[version][0];
        return (first.verifier, first.activeFrom);
    }

    /// All adapters of a version, then empty places. None counts if the first is retired.
    function verifiers(uint32 version) external view returns (Program[MAX_VERIFIERS] memory) {
        return adapters[version];
    }

    /// The adapters of a version that is scheduled and not retired.
    function _scheduledAdapters(uint32 version) private view returns (Program[MAX_VERIFIERS] storage list) {
        list = adapters[version];
        if (address(list[0].verifier) == address(0) || list[0].activeFrom == RETIRED) revert ProgramUnknown(version);
    }

    /// The adapters of a version of which at least the first is active.
    function _activeAdapters(uint32 version) private view returns (Program[MAX_VERIFIERS] storage list) {
        list = adapters[version];
        if (!_isActive(list[0])) revert ProgramUnknown(version);
    }

    function _isActive(Program storage p) private view returns (bool) {
        return address(p.verifier) != address(0) && block.timestamp >= p.activeFrom;
    }

    // ---- roles ----

    function setRoles(address submitter_, address prover_, address guardian_) external onlyOwner {
        _setRoles(submitter_, prover_, guardian_);
    }

    function _setRoles(address submitter_, address prover_, address guardian_) private {
        if (submitter_ == address(0) || prover_ == address(0) || guardian_ == address(0)) revert ZeroAddress();
        // The new submitter need not outbid the counters of a stolen key.
        if (submitter_ != submitter) epoch.counter = 0;
        submitter = submitter_;
        prover = prover_;
        guardian = guardian_;
        emit RolesChanged(submitter_, prover_, guardian_);
    }

    /// First step: the owner names its successor, or takes the offer back by
    /// naming nobody.
    // slither-disable-next-line missing-zero-check
    function transferOwnership(address next) external onlyOwner {
        pendingOwner = next;
        emit OwnershipOffered(owner, next);
    }

    /// Second step: the successor takes over.
    function acceptOwnership() external {
        if (msg.sender != pendingOwner) revert NotPendingOwner(msg.sender);
        owner = msg.sender;
        pendingOwner = address(0);
        emit OwnershipTaken(msg.sender);
    }

    /// Stops commits, verifications, deposits and funding. Claims stop for CLAIMS_HOLD
    /// at most. The guardian acts fast; the owner decides when the pause ends.
    function pause() external onlyGuardian whenNotFrozen {
        if (tip.pausedSince != 0) revert IsPaused();
        tip.pausedSince = uint56(block.timestamp);
        emit Paused(msg.sender);
    }

    /// No later pause holds the claims that this one could hold, so a withdrawal is held
    /// once at most. Batches that are verified afterwards are protected in full.
    function unpause() external onlyOwner {
        if (tip.pausedSince == 0) revert IsNotPaused();
        holdFrom = tip.lastVerified + 1;
        tip.pausedSince = 0;
        emit Unpaused(msg.sender);
    }
}
