// Code generated via abigen V2 - DO NOT EDIT.
// This file is a generated binding and any manual changes will be lost.

package contract

import (
	"bytes"
	"errors"
	"math/big"

	"github.com/ethereum/go-ethereum/accounts/abi"
	"github.com/ethereum/go-ethereum/accounts/abi/bind/v2"
	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/core/types"
)

// Reference imports to suppress errors if they are not otherwise used.
var (
	_ = bytes.Equal
	_ = errors.New
	_ = big.NewInt
	_ = common.Big1
	_ = types.BloomLookup
	_ = abi.ConvertType
)

// BulletinNotice is an auto generated low-level Go binding around an user-defined struct.
type BulletinNotice struct {
	Title     BulletinTitle
	Publisher common.Address
	Time      uint64
}

// BulletinTitle is an auto generated low-level Go binding around an user-defined struct.
type BulletinTitle struct {
	Rollup common.Address
	Batch  uint64
	Size   uint32
	Parts  uint16
	Blobs  bool
	Digest [32]byte
}

// DelayedOwnerApproval is an auto generated low-level Go binding around an user-defined struct.
type DelayedOwnerApproval struct {
	Role        uint8
	Account     common.Address
	BlockNumber uint64
	Time        uint64
	UsableFrom  uint64
}

// BulletinMetaData contains all meta data concerning the Bulletin contract.
var BulletinMetaData = bind.MetaData{
	ABI: "[{\"inputs\":[],\"name\":\"CarrierMismatch\",\"type\":\"error\"},{\"inputs\":[{\"internalType\":\"uint256\",\"name\":\"next\",\"type\":\"uint256\"},{\"internalType\":\"uint16\",\"name\":\"parts\",\"type\":\"uint16\"}],\"name\":\"NotNextPart\",\"type\":\"error\"},{\"anonymous\":false,\"inputs\":[{\"indexed\":true,\"internalType\":\"bytes32\",\"name\":\"id\",\"type\":\"bytes32\"},{\"indexed\":true,\"internalType\":\"uint16\",\"name\":\"index\",\"type\":\"uint16\"}],\"name\":\"Posted\",\"type\":\"event\"},{\"inputs\":[{\"internalType\":\"address\",\"name\":\"publisher\",\"type\":\"address\"},{\"components\":[{\"internalType\":\"address\",\"name\":\"rollup\",\"type\":\"address\"},{\"internalType\":\"uint64\",\"name\":\"batch\",\"type\":\"uint64\"},{\"internalType\":\"uint32\",\"name\":\"size\",\"type\":\"uint32\"},{\"internalType\":\"uint16\",\"name\":\"parts\",\"type\":\"uint16\"},{\"internalType\":\"bool\",\"name\":\"blobs\",\"type\":\"bool\"},{\"internalType\":\"bytes32\",\"name\":\"digest\",\"type\":\"bytes32\"}],\"internalType\":\"structBulletin.Title\",\"name\":\"title\",\"type\":\"tuple\"}],\"name\":\"blocksOf\",\"outputs\":[{\"internalType\":\"bytes32\",\"name\":\"id\",\"type\":\"bytes32\"},{\"internalType\":\"uint64[]\",\"name\":\"blocks\",\"type\":\"uint64[]\"}],\"stateMutability\":\"view\",\"type\":\"function\"},{\"inputs\":[{\"internalType\":\"address\",\"name\":\"publisher\",\"type\":\"address\"},{\"components\":[{\"internalType\":\"address\",\"name\":\"rollup\",\"type\":\"address\"},{\"internalType\":\"uint64\",\"name\":\"batch\",\"type\":\"uint64\"},{\"internalType\":\"uint32\",\"name\":\"size\",\"type\":\"uint32\"},{\"internalType\":\"uint16\",\"name\":\"parts\",\"type\":\"uint16\"},{\"internalType\":\"bool\",\"name\":\"blobs\",\"type\":\"bool\"},{\"internalType\":\"bytes32\",\"name\":\"digest\",\"type\":\"bytes32\"}],\"internalType\":\"structBulletin.Title\",\"name\":\"title\",\"type\":\"tuple\"}],\"name\":\"idOf\",\"outputs\":[{\"internalType\":\"bytes32\",\"name\":\"\",\"type\":\"bytes32\"}],\"stateMutability\":\"pure\",\"type\":\"function\"},{\"inputs\":[{\"internalType\":\"address\",\"name\":\"rollup\",\"type\":\"address\"},{\"internalType\":\"uint256\",\"name\":\"first\",\"type\":\"uint256\"},{\"internalType\":\"uint256\",\"name\":\"limit\",\"type\":\"uint256\"}],\"name\":\"notices\",\"outputs\":[{\"components\":[{\"components\":[{\"internalType\":\"address\",\"name\":\"rollup\",\"type\":\"address\"},{\"internalType\":\"uint64\",\"name\":\"batch\",\"type\":\"uint64\"},{\"internalType\":\"uint32\",\"name\":\"size\",\"type\":\"uint32\"},{\"internalType\":\"uint16\",\"name\":\"parts\",\"type\":\"uint16\"},{\"internalType\":\"bool\",\"name\":\"blobs\",\"type\":\"bool\"},{\"internalType\":\"bytes32\",\"name\":\"digest\",\"type\":\"bytes32\"}],\"internalType\":\"structBulletin.Title\",\"name\":\"title\",\"type\":\"tuple\"},{\"internalType\":\"address\",\"name\":\"publisher\",\"type\":\"address\"},{\"internalType\":\"uint64\",\"name\":\"time\",\"type\":\"uint64\"}],\"internalType\":\"structBulletin.Notice[]\",\"name\":\"page\",\"type\":\"tuple[]\"}],\"stateMutability\":\"view\",\"type\":\"function\"},{\"inputs\":[{\"components\":[{\"internalType\":\"address\",\"name\":\"rollup\",\"type\":\"address\"},{\"internalType\":\"uint64\",\"name\":\"batch\",\"type\":\"uint64\"},{\"internalType\":\"uint32\",\"name\":\"size\",\"type\":\"uint32\"},{\"internalType\":\"uint16\",\"name\":\"parts\",\"type\":\"uint16\"},{\"internalType\":\"bool\",\"name\":\"blobs\",\"type\":\"bool\"},{\"internalType\":\"bytes32\",\"name\":\"digest\",\"type\":\"bytes32\"}],\"internalType\":\"structBulletin.Title\",\"name\":\"title\",\"type\":\"tuple\"},{\"internalType\":\"uint16\",\"name\":\"index\",\"type\":\"uint16\"}],\"name\":\"post\",\"outputs\":[],\"stateMutability\":\"nonpayable\",\"type\":\"function\"}]",
	ID:  "60164b974d69221992aecb76de02c7e67b",
	Bin: "0x60808060405234601557610a4b908161001a8239f35b5f80fdfe60806040526004361015610011575f80fd5b5f3560e01c80631725d81a1461049a5780635d1e92501461021d5780638182bc55146101e55763a7629dfd14610045575f80fd5b346101e15760e03660031901126101e15761005e6108e5565b60c03660231901126101e157610073906109ab565b805f525f602052600160405f200160405191828360208454928381520180945f5260205f20925f905b80600383011061018c576100d6945491818110610171575b818110610153575b818110610135575b10610127575b50949392940383610944565b6040519283926040840191845260406020850152518091526060830191905f5b818110610104575050500390f35b825167ffffffffffffffff168452859450602093840193909201916001016100f6565b60c01c81526020015f6100ca565b92602060019167ffffffffffffffff8560801c1681520193016100c4565b92602060019167ffffffffffffffff8560401c1681520193016100bc565b92602060019167ffffffffffffffff851681520193016100b4565b9160049193506080600191865467ffffffffffffffff8116825267ffffffffffffffff8160401c16602083015267ffffffffffffffff81841c16604083015260c01c606082015201940192018692939161009c565b5f80fd5b346101e15760e03660031901126101e1576101fe6108e5565b60c03660231901126101e1576102156020916109ab565b604051908152f35b346101e15760603660031901126101e1576102366108e5565b6024356001600160a01b0360443592165f52600160205260405f209182548083105f146104925782810390811161036b57905b8082101561048a5750915b61027d8361097f565b9261028b6040519485610944565b80845261029a601f199161097f565b015f5b8181106104365750505f5b835181101561037f578083019081841161036b576102c860019284610966565b5067ffffffffffffffff6003604051926102e18461090c565b6040516102ed81610928565b81546001600160a01b0381168252848160a01c16602083015260e01c604082015260ff8783015461ffff8116606084015260101c1615156080820152600282015460a0820152845201546001600160a01b038116602084015260a01c1660408201526103598287610997565b526103648186610997565b50016102a8565b634e487b7160e01b5f52601160045260245ffd5b836040518091602082016020835281518091526020604084019201905f5b8181106103ab575050500390f35b91935091602061010060019267ffffffffffffffff6040885160a081516001600160a01b0381511686528488820151168887015263ffffffff84820151168487015261ffff6060820151166060870152608081015115156080870152015160a08501526001600160a01b03868201511660c085015201511660e082015201940191019184939261039d565b6020906040516104458161090c565b60405161045181610928565b5f81525f848201525f60408201525f60608201525f60808201525f60a082015281525f838201525f60408201528282880101520161029d565b905091610274565b505f90610269565b346101e157366003190160e081126101e15760c0136101e15760c43561ffff81168091036101e1576040516020810190338252600435916001600160a01b0383168093036101e1578260408301526024359167ffffffffffffffff83168084036101e15760608201526044359263ffffffff84168085036101e15760808301526064359161ffff83168084036101e15760a0820152608435801515948582036101e1578560c084015260a435928360e082015260e0815261055d61010082610944565b51902096875f525f60205260405f209560018701805491828c148015906108d0575b610894575f4915150361086c578a1561084c575b680100000000000000008210156108245760018201808255821015610838575f5260205f208160021c019060c082549160061b169067ffffffffffffffff804316831b921b19161790556001890161ffff811161036b5761ffff806105f66108fb565b16911614610627575b88887fa3767dfe8171242d786d8a1866c756ef26e411a3752bd831bea84b7cfcd10d3e5f80a3005b5f52600160205267ffffffffffffffff60405f20955416936040519661064c8861090c565b6040519461065986610928565b6106616108e5565b8652602086015260408501526060840152608083015260a08201528352602083019133835260408401918252805468010000000000000000811015610824576106af91600182018155610966565b9190916108115792518051825460208301517fffffffff000000000000000000000000000000000000000000000000000000009091166001600160a01b039283161760a091821b67ffffffffffffffff60a01b161784556108059567ffffffffffffffff94909383926003929160408101517bffffffffffffffffffffffffffffffffffffffffffffffffffffffff7fffffffff0000000000000000000000000000000000000000000000000000000085549260e01b1691161783556001830161ffff60608301511681549062ff00006080850151151560101b169162ffffff1916171790550151600282015501945116167fffffffffffffffffffffffff000000000000000000000000000000000000000084541617835551167fffffffff0000000000000000ffffffffffffffffffffffffffffffffffffffff67ffffffffffffffff60a01b83549260a01b169116179055565b828080808080806105ff565b634e487b7160e01b5f525f60045260245ffd5b634e487b7160e01b5f52604160045260245ffd5b634e487b7160e01b5f52603260045260245ffd5b875467ffffffffffffffff19164267ffffffffffffffff16178855610593565b7f939222a9000000000000000000000000000000000000000000000000000000005f5260045ffd5b61ffff836108a06108fb565b907f1d02e3b7000000000000000000000000000000000000000000000000000000005f526004521660245260445ffd5b5061ffff6108dc6108fb565b168c101561057f565b600435906001600160a01b03821682036101e157565b60643561ffff811681036101e15790565b6060810190811067ffffffffffffffff82111761082457604052565b60c0810190811067ffffffffffffffff82111761082457604052565b90601f8019910116810190811067ffffffffffffffff82111761082457604052565b8054821015610838575f5260205f209060021b01905f90565b67ffffffffffffffff81116108245760051b60200190565b80518210156108385760209160051b010190565b6040516001600160a01b0360208201921682526024356001600160a01b0381168091036101e157604082015260443567ffffffffffffffff81168091036101e157606082015260643563ffffffff81168091036101e157608082015260843561ffff81168091036101e15760a082015260a4358015158091036101e15760c082015260c43560e082015260e08152610a4561010082610944565b5190209056",
}

// Bulletin is an auto generated Go binding around an Ethereum contract.
type Bulletin struct {
	abi abi.ABI
}

// GetABI returns the ABI associated with this contract binding.
func (c *Bulletin) GetABI() abi.ABI {
	return c.abi
}

// NewBulletin creates a new instance of Bulletin.
func NewBulletin() *Bulletin {
	parsed, err := BulletinMetaData.ParseABI()
	if err != nil {
		panic(errors.New("invalid ABI: " + err.Error()))
	}
	return &Bulletin{abi: *parsed}
}

// Instance creates a wrapper for a deployed contract instance at the given address.
// Use this to create the instance object passed to abigen v2 library functions Call, Transact, etc.
func (c *Bulletin) Instance(backend bind.ContractBackend, addr common.Address) *bind.BoundContract {
	return bind.NewBoundContract(addr, c.abi, backend, backend, backend)
}

// PackBlocksOf is the Go binding used to pack the parameters required for calling
// the contract method with ID 0xa7629dfd.  This method will panic if any
// invalid/nil inputs are passed.
//
// Solidity: function blocksOf(address publisher, (address,uint64,uint32,uint16,bool,bytes32) title) view returns(bytes32 id, uint64[] blocks)
func (bulletin *Bulletin) PackBlocksOf(publisher common.Address, title BulletinTitle) []byte {
	enc, err := bulletin.abi.Pack("blocksOf", publisher, title)
	if err != nil {
		panic(err)
	}
	return enc
}

// TryPackBlocksOf is the Go binding used to pack the parameters required for calling
// the contract method with ID 0xa7629dfd.  This method will return an error
// if any inputs are invalid/nil.
//
// Solidity: function blocksOf(address publisher, (address,uint64,uint32,uint16,bool,bytes32) title) view returns(bytes32 id, uint64[] blocks)
func (bulletin *Bulletin) TryPackBlocksOf(publisher common.Address, title BulletinTitle) ([]byte, error) {
	return bulletin.abi.Pack("blocksOf", publisher, title)
}

// BlocksOfOutput serves as a container for the return parameters of contract
// method BlocksOf.
type BlocksOfOutput struct {
	Id     [32]byte
	Blocks []uint64
}

// UnpackBlocksOf is the Go binding that unpacks the parameters returned
// from invoking the contract method with ID 0xa7629dfd.
//
// Solidity: function blocksOf(address publisher, (address,uint64,uint32,uint16,bool,bytes32) title) view returns(bytes32 id, uint64[] blocks)
func (bulletin *Bulletin) UnpackBlocksOf(data []byte) (BlocksOfOutput, error) {
	out, err := bulletin.abi.Unpack("blocksOf", data)
	outstruct := new(BlocksOfOutput)
	if err != nil {
		return *outstruct, err
	}
	outstruct.Id = *abi.ConvertType(out[0], new([32]byte)).(*[32]byte)
	outstruct.Blocks = *abi.ConvertType(out[1], new([]uint64)).(*[]uint64)
	return *outstruct, nil
}

// PackIdOf is the Go binding used to pack the parameters required for calling
// the contract method with ID 0x8182bc55.  This method will panic if any
// invalid/nil inputs are passed.
//
// Solidity: function idOf(address publisher, (address,uint64,uint32,uint16,bool,bytes32) title) pure returns(bytes32)
func (bulletin *Bulletin) PackIdOf(publisher common.Address, title BulletinTitle) []byte {
	enc, err := bulletin.abi.Pack("idOf", publisher, title)
	if err != nil {
		panic(err)
	}
	return enc
}

// TryPackIdOf is the Go binding used to pack the parameters required for calling
// the contract method with ID 0x8182bc55.  This method will return an error
// if any inputs are invalid/nil.
//
// Solidity: function idOf(address publisher, (address,uint64,uint32,uint16,bool,bytes32) title) pure returns(bytes32)
func (bulletin *Bulletin) TryPackIdOf(publisher common.Address, title BulletinTitle) ([]byte, error) {
	return bulletin.abi.Pack("idOf", publisher, title)
}

// UnpackIdOf is the Go binding that unpacks the parameters returned
// from invoking the contract method with ID 0x8182bc55.
//
// Solidity: function idOf(address publisher, (address,uint64,uint32,uint16,bool,bytes32) title) pure returns(bytes32)
func (bulletin *Bulletin) UnpackIdOf(data []byte) ([32]byte, error) {
	out, err := bulletin.abi.Unpack("idOf", data)
	if err != nil {
		return *new([32]byte), err
	}
	out0 := *abi.ConvertType(out[0], new([32]byte)).(*[32]byte)
	return out0, nil
}

// PackNotices is the Go binding used to pack the parameters required for calling
// the contract method with ID 0x5d1e9250.  This method will panic if any
// invalid/nil inputs are passed.
//
// Solidity: function notices(address rollup, uint256 first, uint256 limit) view returns(((address,uint64,uint32,uint16,bool,bytes32),address,uint64)[] page)
func (bulletin *Bulletin) PackNotices(rollup common.Address, first *big.Int, limit *big.Int) []byte {
	enc, err := bulletin.abi.Pack("notices", rollup, first, limit)
	if err != nil {
		panic(err)
	}
	return enc
}

// TryPackNotices is the Go binding used to pack the parameters required for calling
// the contract method with ID 0x5d1e9250.  This method will return an error
// if any inputs are invalid/nil.
//
// Solidity: function notices(address rollup, uint256 first, uint256 limit) view returns(((address,uint64,uint32,uint16,bool,bytes32),address,uint64)[] page)
func (bulletin *Bulletin) TryPackNotices(rollup common.Address, first *big.Int, limit *big.Int) ([]byte, error) {
	return bulletin.abi.Pack("notices", rollup, first, limit)
}

// UnpackNotices is the Go binding that unpacks the parameters returned
// from invoking the contract method with ID 0x5d1e9250.
//
// Solidity: function notices(address rollup, uint256 first, uint256 limit) view returns(((address,uint64,uint32,uint16,bool,bytes32),address,uint64)[] page)
func (bulletin *Bulletin) UnpackNotices(data []byte) ([]BulletinNotice, error) {
	out, err := bulletin.abi.Unpack("notices", data)
	if err != nil {
		return *new([]BulletinNotice), err
	}
	out0 := *abi.ConvertType(out[0], new([]BulletinNotice)).(*[]BulletinNotice)
	return out0, nil
}

// PackPost is the Go binding used to pack the parameters required for calling
// the contract method with ID 0x1725d81a.  This method will panic if any
// invalid/nil inputs are passed.
//
// Solidity: function post((address,uint64,uint32,uint16,bool,bytes32) title, uint16 index) returns()
func (bulletin *Bulletin) PackPost(title BulletinTitle, index uint16) []byte {
	enc, err := bulletin.abi.Pack("post", title, index)
	if err != nil {
		panic(err)
	}
	return enc
}

// TryPackPost is the Go binding used to pack the parameters required for calling
// the contract method with ID 0x1725d81a.  This method will return an error
// if any inputs are invalid/nil.
//
// Solidity: function post((address,uint64,uint32,uint16,bool,bytes32) title, uint16 index) returns()
func (bulletin *Bulletin) TryPackPost(title BulletinTitle, index uint16) ([]byte, error) {
	return bulletin.abi.Pack("post", title, index)
}

// BulletinPosted represents a Posted event raised by the Bulletin contract.
type BulletinPosted struct {
	Id    [32]byte
	Index uint16
	Raw   *types.Log // Blockchain specific contextual infos
}

const BulletinPostedEventName = "Posted"

// ContractEventName returns the user-defined event name.
func (BulletinPosted) ContractEventName() string {
	return BulletinPostedEventName
}

// UnpackPostedEvent is the Go binding that unpacks the event data emitted
// by contract.
//
// Solidity: event Posted(bytes32 indexed id, uint16 indexed index)
func (bulletin *Bulletin) UnpackPostedEvent(log *types.Log) (*BulletinPosted, error) {
	event := "Posted"
	if len(log.Topics) == 0 {
		return nil, bind.ErrNoEventSignature
	}
	if log.Topics[0] != bulletin.abi.Events[event].ID {
		return nil, bind.ErrEventSignatureMismatch
	}
	out := new(BulletinPosted)
	if len(log.Data) > 0 {
		if err := bulletin.abi.UnpackIntoInterface(out, event, log.Data); err != nil {
			return nil, err
		}
	}
	var indexed abi.Arguments
	for _, arg := range bulletin.abi.Events[event].Inputs {
		if arg.Indexed {
			indexed = append(indexed, arg)
		}
	}
	if err := abi.ParseTopics(out, indexed, log.Topics[1:]); err != nil {
		return nil, err
	}
	out.Raw = log
	return out, nil
}

// UnpackError attempts to decode the provided error data using user-defined
// error definitions.
func (bulletin *Bulletin) UnpackError(raw []byte) (any, error) {
	if bytes.Equal(raw[:4], bulletin.abi.Errors["CarrierMismatch"].ID.Bytes()[:4]) {
		return bulletin.UnpackCarrierMismatchError(raw[4:])
	}
	if bytes.Equal(raw[:4], bulletin.abi.Errors["NotNextPart"].ID.Bytes()[:4]) {
		return bulletin.UnpackNotNextPartError(raw[4:])
	}
	return nil, errors.New("Unknown error")
}

// BulletinCarrierMismatch represents a CarrierMismatch error raised by the Bulletin contract.
type BulletinCarrierMismatch struct {
}

// ErrorID returns the hash of canonical representation of the error's signature.
//
// Solidity: error CarrierMismatch()
func BulletinCarrierMismatchErrorID() common.Hash {
	return common.HexToHash("0x939222a92674b56a4421cb043922b2a369e0bc2009bb79e0d441f9f935c48f32")
}

// UnpackCarrierMismatchError is the Go binding used to decode the provided
// error data into the corresponding Go error struct.
//
// Solidity: error CarrierMismatch()
func (bulletin *Bulletin) UnpackCarrierMismatchError(raw []byte) (*BulletinCarrierMismatch, error) {
	out := new(BulletinCarrierMismatch)
	if err := bulletin.abi.UnpackIntoInterface(out, "CarrierMismatch", raw); err != nil {
		return nil, err
	}
	return out, nil
}

// BulletinNotNextPart represents a NotNextPart error raised by the Bulletin contract.
type BulletinNotNextPart struct {
	Next  *big.Int
	Parts uint16
}

// ErrorID returns the hash of canonical representation of the error's signature.
//
// Solidity: error NotNextPart(uint256 next, uint16 parts)
func BulletinNotNextPartErrorID() common.Hash {
	return common.HexToHash("0x1d02e3b774d3cef60b19855fbc2f81634f616e8bc6ea06677508c210e3022047")
}

// UnpackNotNextPartError is the Go binding used to decode the provided
// error data into the corresponding Go error struct.
//
// Solidity: error NotNextPart(uint256 next, uint16 parts)
func (bulletin *Bulletin) UnpackNotNextPartError(raw []byte) (*BulletinNotNextPart, error) {
	out := new(BulletinNotNextPart)
	if err := bulletin.abi.UnpackIntoInterface(out, "NotNextPart", raw); err != nil {
		return nil, err
	}
	return out, nil
}

// DelayedOwnerMetaData contains all meta data concerning the DelayedOwner contract.
var DelayedOwnerMetaData = bind.MetaData{
	ABI: "[{\"inputs\":[{\"internalType\":\"contractHoldfast2\",\"name\":\"holdfast_\",\"type\":\"address\"},{\"internalType\":\"address\",\"name\":\"admin\",\"type\":\"address\"},{\"internalType\":\"uint32\",\"name\":\"delay_\",\"type\":\"uint32\"}],\"stateMutability\":\"nonpayable\",\"type\":\"constructor\"},{\"inputs\":[{\"internalType\":\"address\",\"name\":\"target\",\"type\":\"address\"}],\"name\":\"AddressEmptyCode\",\"type\":\"error\"},{\"inputs\":[],\"name\":\"AdminNeeded\",\"type\":\"error\"},{\"inputs\":[{\"internalType\":\"enumDelayedOwner.Role\",\"name\":\"role\",\"type\":\"uint8\"},{\"internalType\":\"address\",\"name\":\"account\",\"type\":\"address\"}],\"name\":\"AlreadyApproved\",\"type\":\"error\"},{\"inputs\":[{\"internalType\":\"uint64\",\"name\":\"exitDeadline\",\"type\":\"uint64\"}],\"name\":\"DelayTooShort\",\"type\":\"error\"},{\"inputs\":[],\"name\":\"FailedCall\",\"type\":\"error\"},{\"inputs\":[{\"internalType\":\"uint256\",\"name\":\"balance\",\"type\":\"uint256\"},{\"internalType\":\"uint256\",\"name\":\"needed\",\"type\":\"uint256\"}],\"name\":\"InsufficientBalance\",\"type\":\"error\"},{\"inputs\":[{\"internalType\":\"enumDelayedOwner.Role\",\"name\":\"role\",\"type\":\"uint8\"},{\"internalType\":\"address\",\"name\":\"account\",\"type\":\"address\"}],\"name\":\"NotApproved\",\"type\":\"error\"},{\"inputs\":[{\"internalType\":\"address\",\"name\":\"owner\",\"type\":\"address\"}],\"name\":\"OwnableInvalidOwner\",\"type\":\"error\"},{\"inputs\":[{\"internalType\":\"address\",\"name\":\"account\",\"type\":\"address\"}],\"name\":\"OwnableUnauthorizedAccount\",\"type\":\"error\"},{\"inputs\":[{\"internalType\":\"enumDelayedOwner.Role\",\"name\":\"role\",\"type\":\"uint8\"},{\"internalType\":\"address\",\"name\":\"account\",\"type\":\"address\"},{\"internalType\":\"uint64\",\"name\":\"usableFrom\",\"type\":\"uint64\"}],\"name\":\"StillWaiting\",\"type\":\"error\"},{\"inputs\":[],\"name\":\"TooManyApprovals\",\"type\":\"error\"},{\"anonymous\":false,\"inputs\":[{\"indexed\":true,\"internalType\":\"enumDelayedOwner.Role\",\"name\":\"role\",\"type\":\"uint8\"},{\"indexed\":true,\"internalType\":\"address\",\"name\":\"account\",\"type\":\"address\"}],\"name\":\"ApprovalEnded\",\"type\":\"event\"},{\"anonymous\":false,\"inputs\":[{\"indexed\":true,\"internalType\":\"enumDelayedOwner.Role\",\"name\":\"role\",\"type\":\"uint8\"},{\"indexed\":true,\"internalType\":\"address\",\"name\":\"account\",\"type\":\"address\"},{\"indexed\":false,\"internalType\":\"uint64\",\"name\":\"usableFrom\",\"type\":\"uint64\"}],\"name\":\"Approved\",\"type\":\"event\"},{\"anonymous\":false,\"inputs\":[{\"indexed\":true,\"internalType\":\"address\",\"name\":\"previousOwner\",\"type\":\"address\"},{\"indexed\":true,\"internalType\":\"address\",\"name\":\"newOwner\",\"type\":\"address\"}],\"name\":\"OwnershipTransferStarted\",\"type\":\"event\"},{\"anonymous\":false,\"inputs\":[{\"indexed\":true,\"internalType\":\"address\",\"name\":\"previousOwner\",\"type\":\"address\"},{\"indexed\":true,\"internalType\":\"address\",\"name\":\"newOwner\",\"type\":\"address\"}],\"name\":\"OwnershipTransferred\",\"type\":\"event\"},{\"inputs\":[],\"name\":\"acceptOwnership\",\"outputs\":[],\"stateMutability\":\"nonpayable\",\"type\":\"function\"},{\"inputs\":[{\"internalType\":\"enumDelayedOwner.Role\",\"name\":\"role\",\"type\":\"uint8\"},{\"internalType\":\"address\",\"name\":\"account\",\"type\":\"address\"}],\"name\":\"approve\",\"outputs\":[],\"stateMutability\":\"nonpayable\",\"type\":\"function\"},{\"inputs\":[],\"name\":\"describe\",\"outputs\":[{\"internalType\":\"address\",\"name\":\"owned\",\"type\":\"address\"},{\"internalType\":\"address\",\"name\":\"admin\",\"type\":\"address\"},{\"internalType\":\"address\",\"name\":\"nextAdmin\",\"type\":\"address\"},{\"internalType\":\"uint32\",\"name\":\"wait\",\"type\":\"uint32\"},{\"components\":[{\"internalType\":\"enumDelayedOwner.Role\",\"name\":\"role\",\"type\":\"uint8\"},{\"internalType\":\"address\",\"name\":\"account\",\"type\":\"address\"},{\"internalType\":\"uint64\",\"name\":\"blockNumber\",\"type\":\"uint64\"},{\"internalType\":\"uint64\",\"name\":\"time\",\"type\":\"uint64\"},{\"internalType\":\"uint64\",\"name\":\"usableFrom\",\"type\":\"uint64\"}],\"internalType\":\"structDelayedOwner.Approval[]\",\"name\":\"approved\",\"type\":\"tuple[]\"}],\"stateMutability\":\"view\",\"type\":\"function\"},{\"inputs\":[{\"internalType\":\"bytes\",\"name\":\"data\",\"type\":\"bytes\"}],\"name\":\"execute\",\"outputs\":[],\"stateMutability\":\"nonpayable\",\"type\":\"function\"},{\"inputs\":[],\"name\":\"owner\",\"outputs\":[{\"internalType\":\"address\",\"name\":\"\",\"type\":\"address\"}],\"stateMutability\":\"view\",\"type\":\"function\"},{\"inputs\":[],\"name\":\"pendingOwner\",\"outputs\":[{\"internalType\":\"address\",\"name\":\"\",\"type\":\"address\"}],\"stateMutability\":\"view\",\"type\":\"function\"},{\"inputs\":[],\"name\":\"renounceOwnership\",\"outputs\":[],\"stateMutability\":\"pure\",\"type\":\"function\"},{\"inputs\":[{\"internalType\":\"enumDelayedOwner.Role\",\"name\":\"role\",\"type\":\"uint8\"},{\"internalType\":\"address\",\"name\":\"account\",\"type\":\"address\"}],\"name\":\"revoke\",\"outputs\":[],\"stateMutability\":\"nonpayable\",\"type\":\"function\"},{\"inputs\":[{\"internalType\":\"address\",\"name\":\"next\",\"type\":\"address\"}],\"name\":\"transferOwnership\",\"outputs\":[],\"stateMutability\":\"nonpayable\",\"type\":\"function\"}]",
	ID:  "39b41087d2d8079e08817304bd5c00b3c0",
	Bin: "0x60808060405234610225576060816112ca803803809161001f828561024f565b8339810103126102255780516001600160a01b0381169081900361022557610055604061004e60208501610272565b9301610286565b916001600160a01b0316801561023c57600180546001600160a01b03199081169091555f80549182168317815560405192916001600160a01b0316907f8be0079c531659141344cd1fd0a4f28419497f9722a3daafe3b4186f6b6457e09080a363d502562560e01b815261012081600481855afa908115610231575f91610133575b50606063ffffffff910151168063ffffffff8416111561012157506002549163ffffffff60a01b9060a01b169160018060c01b031916171760025560405161101190816102b98239f35b63e0d4751b60e01b5f5260045260245ffd5b9050610120813d8211610229575b8161014f610120938361024f565b8101031261022557604051610120810191906001600160401b038311818410176102115761010060609263ffffffff9460405261018b81610286565b835261019960208201610297565b60208401526101aa60408201610297565b60408401526101ba848201610286565b848401526101ca608082016102a4565b60808401526101db60a08201610272565b60a08401526101ec60c082016102a4565b60c08401526101fd60e082016102a4565b60e0840152015161010082015291506100d7565b634e487b7160e01b5f52604160045260245ffd5b5f80fd5b3d9150610141565b6040513d5f823e3d90fd5b631e4fbdf760e01b5f525f60045260245ffd5b601f909101601f19168101906001600160401b0382119082101761021157604052565b51906001600160a01b038216820361022557565b519063ffffffff8216820361022557565b5190811515820361022557565b51906001600160401b03821682036102255756fe60806040526004361015610011575f80fd5b5f3560e01c806309c5eabe146107a65780631ad184ff146105ec57806324ec0503146105cb578063715018a61461059357806379ba5097146104db5780638da5cb5b146104b65780639f5a35a41461017e578063e30c3978146101585763f2fde38b1461007c575f80fd5b34610154576020366003190112610154576004356001600160a01b03811690818103610154576100aa610cd7565b81610109575b506100b9610cd7565b8073ffffffffffffffffffffffffffffffffffffffff1960015416176001556001600160a01b035f54167f38d16b8cac22d99fc7c124b9cd0de2d3fa1faef420bfe791d8c362d765e227005f80a3005b61011d67ffffffffffffffff916004610cea565b16804210156100b05763839a716560e01b5f52906004805260245260445260645ffd5b634e487b7160e01b5f52602160045260245ffd5b5f80fd5b34610154575f3660031901126101545760206001600160a01b0360015416604051908152f35b346101545761018c36610bf7565b90610195610cd7565b61019f8282610ed9565b60035480911061047857602081146104505767ffffffffffffffff4216926002546040517f8da5cb5b0000000000000000000000000000000000000000000000000000000081526020816004816001600160a01b0386165afa908115610445575f91610416575b506001600160a01b0316300361040f5760a01c63ffffffff16840167ffffffffffffffff81116103fb57935b60405161023e81610c26565b6102488582610c83565b6001600160a01b0360208201931695868452604082019367ffffffffffffffff431685526060830193845267ffffffffffffffff60808401921695868352680100000000000000008110156103e7578060016102a79201600355610c8f565b9390936103d4575160058110156101405760018461035e67ffffffffffffffff61039e996103226001600160a01b03839a986102e6859a99869a610cbf565b51865474ffffffffffffffffffffffffffffffffffffffff001916911660081b74ffffffffffffffffffffffffffffffffffffffff0016178555565b5183547fffffff0000000000000000ffffffffffffffffffffffffffffffffffffffffff16911660a81b67ffffffffffffffff60a81b16178255565b0194511616821984541617835551166fffffffffffffffff0000000000000000196fffffffffffffffff000000000000000083549260401b169116179055565b60058210156101405760207ffd40d34ce66809e85d7e52fe691df78b11773b589d2b438f49540bac4ac79c6591604051908152a3005b634e487b7160e01b5f525f60045260245ffd5b634e487b7160e01b5f52604160045260245ffd5b634e487b7160e01b5f52601160045260245ffd5b5083610232565b610438915060203d60201161043e575b6104308183610c42565b810190610c64565b86610206565b503d610426565b6040513d5f823e3d90fd5b7fab8ed0d2000000000000000000000000000000000000000000000000000000005f5260045ffd5b6001600160a01b03836104ad847fff4c81e2000000000000000000000000000000000000000000000000000000005f52610bd5565b1660245260445ffd5b34610154575f3660031901126101545760206001600160a01b035f5416604051908152f35b34610154575f36600319011261015457600154336001600160a01b038216036105675773ffffffffffffffffffffffffffffffffffffffff19166001555f543373ffffffffffffffffffffffffffffffffffffffff198216175f556001600160a01b033391167f8be0079c531659141344cd1fd0a4f28419497f9722a3daafe3b4186f6b6457e05f80a3005b7f118cdaa7000000000000000000000000000000000000000000000000000000005f523360045260245ffd5b34610154575f366003190112610154577ff60d2361000000000000000000000000000000000000000000000000000000005f5260045ffd5b34610154576105ea6105dc36610bf7565b906105e5610cd7565b610cea565b005b34610154575f366003190112610154576002546001600160a01b035f54166001600160a01b0360015416906003549267ffffffffffffffff84116103e7576040939193519061064160208460051b0183610c42565b82825260208201928360035f527fc2575a0e9e593c00f959f8c92f12db2869c3395a3b0502d05e2516446f71f85b5f915b83831061072f575050505063ffffffff906040519460a08601966001600160a01b03831687526020870152604086015260a01c16606084015260a060808401525180935260c0820190925f5b8181106106cb5783830384f35b9091845180516005811015610140578267ffffffffffffffff608060209460a094600197526001600160a01b0386820151168685015282604082015116604085015282606082015116606085015201511660808201520195019101939190936106be565b6002602060019260409b999b5161074581610c26565b67ffffffffffffffff865461075d60ff821684610c83565b6001600160a01b038160081c168584015260a81c16604082015267ffffffffffffffff85870154818116606084015260401c166080820152815201920192019190979597610672565b346101545760203660031901126101545760043567ffffffffffffffff8111610154573660238201121561015457806004013567ffffffffffffffff811161015457602482019080830136602482011161015457610802610cd7565b7fffffffff0000000000000000000000000000000000000000000000000000000083358181169060048510610bc1575b50167f54841e94000000000000000000000000000000000000000000000000000000008103610b105750816004116101545760609060248560271992030101126101545761088260288401610be3565b6001600160a01b0380806108a4606861089d60488a01610be3565b9801610be3565b93169516911693600460206001600160a01b0360025416604051928380927f8dc45d9a0000000000000000000000000000000000000000000000000000000082525afa8015610445576001600160a01b03915f91610af1575b50168103610ab6575b50600460206001600160a01b0360025416604051928380927f32a8f30f0000000000000000000000000000000000000000000000000000000082525afa8015610445576001600160a01b03915f91610a97575b50168103610a5a575b50600460206001600160a01b0360025416604051928380927f452a93200000000000000000000000000000000000000000000000000000000082525afa8015610445576001600160a01b03915f91610a3b575b501683036109fc575b6105ea92505b5f60206001600160a01b03600254169280604051956109ec84601f19601f8501160188610c42565b8187528387013784010152610f56565b67ffffffffffffffff610a10846002610cea565b1692834210610a1f57506109be565b63839a716560e01b5f528390600260045260245260445260645ffd5b610a54915060203d60201161043e576104308183610c42565b856109b5565b67ffffffffffffffff610a6e826001610cea565b1690814210610a7d5750610962565b63839a716560e01b5f52600160045260245260445260645ffd5b610ab0915060203d60201161043e576104308183610c42565b86610959565b67ffffffffffffffff610ac9825f610cea565b1690814210610ad85750610906565b63839a716560e01b5f525f60045260245260445260645ffd5b610b0a915060203d60201161043e576104308183610c42565b876108fd565b9193917ff2fde38b0000000000000000000000000000000000000000000000000000000014610b45575b50506105ea916109c4565b8360041161015457602090602483602719920301011261015457610b7360286001600160a01b039201610be3565b169182610b82575b9180610b3a565b67ffffffffffffffff610b96846003610cea565b1692834210610ba55750610b7b565b63839a716560e01b5f528390600360045260245260445260645ffd5b828092508560040360031b1b161686610832565b600581101561014057600452565b35906001600160a01b038216820361015457565b604090600319011261015457600435600581101561015457906024356001600160a01b03811681036101545790565b60a0810190811067ffffffffffffffff8211176103e757604052565b90601f8019910116810190811067ffffffffffffffff8211176103e757604052565b9081602091031261015457516001600160a01b03811681036101545790565b60058210156101405752565b600354811015610cab5760035f5260205f209060011b01905f90565b634e487b7160e01b5f52603260045260245ffd5b9060058110156101405760ff80198354169116179055565b6001600160a01b035f5416330361056757565b919091610cf78382610ed9565b9260035493848114610ea45767ffffffffffffffff6001610d1783610c8f565b50015460401c16945f1981019081116103fb57610d36610d3d91610c8f565b5091610c8f565b9190916103d457808203610dc0575b50506003548015610dac575f1901610d6381610c8f565b6103d4576001815f80935501556003556005821015610140576001600160a01b0316907fa5c282972620715a5a1d081139925828a70e24d27420b245406ab4aeae83796a5f80a3565b634e487b7160e01b5f52603160045260245ffd5b67ffffffffffffffff600180610e9d94610dde60ff86541682610cbf565b8454815474ffffffffffffffffffffffffffffffffffffffff00191674ffffffffffffffffffffffffffffffffffffffff00909116178155845481547fffffff0000000000000000ffffffffffffffffffffffffffffffffffffffffff1660a891821c861690911b67ffffffffffffffff60a81b1617815501920181808254161682198454161783555460401c166fffffffffffffffff0000000000000000196fffffffffffffffff000000000000000083549260401b169116179055565b5f80610d4c565b506104ad6001600160a01b03927fc2a48d84000000000000000000000000000000000000000000000000000000005f52610bd5565b60035492915f5b84811080610f04575b15610efe575f1981146103fb57600101610ee0565b93505050565b5060ff610f1082610c8f565b50541660058410156101405760058110156101405783141580610ee957506001600160a01b03610f3f82610c8f565b505460081c166001600160a01b0383161415610ee9565b905f809160208151910182855af18080610ffe575b15610f8b5750506040513d81523d5f602083013e60203d82010160405290565b15610fc5576001600160a01b03907f9996b315000000000000000000000000000000000000000000000000000000005f521660045260245ffd5b3d15610fd6576040513d5f823e3d90fd5b7fd6bda275000000000000000000000000000000000000000000000000000000005f5260045ffd5b503d151580610f6b5750813b1515610f6b56",
}

// DelayedOwner is an auto generated Go binding around an Ethereum contract.
type DelayedOwner struct {
	abi abi.ABI
}

// GetABI returns the ABI associated with this contract binding.
func (c *DelayedOwner) GetABI() abi.ABI {
	return c.abi
}

// NewDelayedOwner creates a new instance of DelayedOwner.
func NewDelayedOwner() *DelayedOwner {
	parsed, err := DelayedOwnerMetaData.ParseABI()
	if err != nil {
		panic(errors.New("invalid ABI: " + err.Error()))
	}
	return &DelayedOwner{abi: *parsed}
}

// Instance creates a wrapper for a deployed contract instance at the given address.
// Use this to create the instance object passed to abigen v2 library functions Call, Transact, etc.
func (c *DelayedOwner) Instance(backend bind.ContractBackend, addr common.Address) *bind.BoundContract {
	return bind.NewBoundContract(addr, c.abi, backend, backend, backend)
}

// PackConstructor is the Go binding used to pack the parameters required for
// contract deployment.
//
// Solidity: constructor(address holdfast_, address admin, uint32 delay_) returns()
func (delayedOwner *DelayedOwner) PackConstructor(holdfast_ common.Address, admin common.Address, delay_ uint32) []byte {
	enc, err := delayedOwner.abi.Pack("", holdfast_, admin, delay_)
	if err != nil {
		panic(err)
	}
	return enc
}

// PackAcceptOwnership is the Go binding used to pack the parameters required for calling
// the contract method with ID 0x79ba5097.  This method will panic if any
// invalid/nil inputs are passed.
//
// Solidity: function acceptOwnership() returns()
func (delayedOwner *DelayedOwner) PackAcceptOwnership() []byte {
	enc, err := delayedOwner.abi.Pack("acceptOwnership")
	if err != nil {
		panic(err)
	}
	return enc
}

// TryPackAcceptOwnership is the Go binding used to pack the parameters required for calling
// the contract method with ID 0x79ba5097.  This method will return an error
// if any inputs are invalid/nil.
//
// Solidity: function acceptOwnership() returns()
func (delayedOwner *DelayedOwner) TryPackAcceptOwnership() ([]byte, error) {
	return delayedOwner.abi.Pack("acceptOwnership")
}

// PackApprove is the Go binding used to pack the parameters required for calling
// the contract method with ID 0x9f5a35a4.  This method will panic if any
// invalid/nil inputs are passed.
//
// Solidity: function approve(uint8 role, address account) returns()
func (delayedOwner *DelayedOwner) PackApprove(role uint8, account common.Address) []byte {
	enc, err := delayedOwner.abi.Pack("approve", role, account)
	if err != nil {
		panic(err)
	}
	return enc
}

// TryPackApprove is the Go binding used to pack the parameters required for calling
// the contract method with ID 0x9f5a35a4.  This method will return an error
// if any inputs are invalid/nil.
//
// Solidity: function approve(uint8 role, address account) returns()
func (delayedOwner *DelayedOwner) TryPackApprove(role uint8, account common.Address) ([]byte, error) {
	return delayedOwner.abi.Pack("approve", role, account)
}

// PackDescribe is the Go binding used to pack the parameters required for calling
// the contract method with ID 0x1ad184ff.  This method will panic if any
// invalid/nil inputs are passed.
//
// Solidity: function describe() view returns(address owned, address admin, address nextAdmin, uint32 wait, (uint8,address,uint64,uint64,uint64)[] approved)
func (delayedOwner *DelayedOwner) PackDescribe() []byte {
	enc, err := delayedOwner.abi.Pack("describe")
	if err != nil {
		panic(err)
	}
	return enc
}

// TryPackDescribe is the Go binding used to pack the parameters required for calling
// the contract method with ID 0x1ad184ff.  This method will return an error
// if any inputs are invalid/nil.
//
// Solidity: function describe() view returns(address owned, address admin, address nextAdmin, uint32 wait, (uint8,address,uint64,uint64,uint64)[] approved)
func (delayedOwner *DelayedOwner) TryPackDescribe() ([]byte, error) {
	return delayedOwner.abi.Pack("describe")
}

// DescribeOutput serves as a container for the return parameters of contract
// method Describe.
type DescribeOutput struct {
	Owned     common.Address
	Admin     common.Address
	NextAdmin common.Address
	Wait      uint32
	Approved  []DelayedOwnerApproval
}

// UnpackDescribe is the Go binding that unpacks the parameters returned
// from invoking the contract method with ID 0x1ad184ff.
//
// Solidity: function describe() view returns(address owned, address admin, address nextAdmin, uint32 wait, (uint8,address,uint64,uint64,uint64)[] approved)
func (delayedOwner *DelayedOwner) UnpackDescribe(data []byte) (DescribeOutput, error) {
	out, err := delayedOwner.abi.Unpack("describe", data)
	outstruct := new(DescribeOutput)
	if err != nil {
		return *outstruct, err
	}
	outstruct.Owned = *abi.ConvertType(out[0], new(common.Address)).(*common.Address)
	outstruct.Admin = *abi.ConvertType(out[1], new(common.Address)).(*common.Address)
	outstruct.NextAdmin = *abi.ConvertType(out[2], new(common.Address)).(*common.Address)
	outstruct.Wait = *abi.ConvertType(out[3], new(uint32)).(*uint32)
	outstruct.Approved = *abi.ConvertType(out[4], new([]DelayedOwnerApproval)).(*[]DelayedOwnerApproval)
	return *outstruct, nil
}

// PackExecute is the Go binding used to pack the parameters required for calling
// the contract method with ID 0x09c5eabe.  This method will panic if any
// invalid/nil inputs are passed.
//
// Solidity: function execute(bytes data) returns()
func (delayedOwner *DelayedOwner) PackExecute(data []byte) []byte {
	enc, err := delayedOwner.abi.Pack("execute", data)
	if err != nil {
		panic(err)
	}
	return enc
}

// TryPackExecute is the Go binding used to pack the parameters required for calling
// the contract method with ID 0x09c5eabe.  This method will return an error
// if any inputs are invalid/nil.
//
// Solidity: function execute(bytes data) returns()
func (delayedOwner *DelayedOwner) TryPackExecute(data []byte) ([]byte, error) {
	return delayedOwner.abi.Pack("execute", data)
}

// PackOwner is the Go binding used to pack the parameters required for calling
// the contract method with ID 0x8da5cb5b.  This method will panic if any
// invalid/nil inputs are passed.
//
// Solidity: function owner() view returns(address)
func (delayedOwner *DelayedOwner) PackOwner() []byte {
	enc, err := delayedOwner.abi.Pack("owner")
	if err != nil {
		panic(err)
	}
	return enc
}

// TryPackOwner is the Go binding used to pack the parameters required for calling
// the contract method with ID 0x8da5cb5b.  This method will return an error
// if any inputs are invalid/nil.
//
// Solidity: function owner() view returns(address)
func (delayedOwner *DelayedOwner) TryPackOwner() ([]byte, error) {
	return delayedOwner.abi.Pack("owner")
}

// UnpackOwner is the Go binding that unpacks the parameters returned
// from invoking the contract method with ID 0x8da5cb5b.
//
// Solidity: function owner() view returns(address)
func (delayedOwner *DelayedOwner) UnpackOwner(data []byte) (common.Address, error) {
	out, err := delayedOwner.abi.Unpack("owner", data)
	if err != nil {
		return *new(common.Address), err
	}
	out0 := *abi.ConvertType(out[0], new(common.Address)).(*common.Address)
	return out0, nil
}

// PackPendingOwner is the Go binding used to pack the parameters required for calling
// the contract method with ID 0xe30c3978.  This method will panic if any
// invalid/nil inputs are passed.
//
// Solidity: function pendingOwner() view returns(address)
func (delayedOwner *DelayedOwner) PackPendingOwner() []byte {
	enc, err := delayedOwner.abi.Pack("pendingOwner")
	if err != nil {
		panic(err)
	}
	return enc
}

// TryPackPendingOwner is the Go binding used to pack the parameters required for calling
// the contract method with ID 0xe30c3978.  This method will return an error
// if any inputs are invalid/nil.
//
// Solidity: function pendingOwner() view returns(address)
func (delayedOwner *DelayedOwner) TryPackPendingOwner() ([]byte, error) {
	return delayedOwner.abi.Pack("pendingOwner")
}

// UnpackPendingOwner is the Go binding that unpacks the parameters returned
// from invoking the contract method with ID 0xe30c3978.
//
// Solidity: function pendingOwner() view returns(address)
func (delayedOwner *DelayedOwner) UnpackPendingOwner(data []byte) (common.Address, error) {
	out, err := delayedOwner.abi.Unpack("pendingOwner", data)
	if err != nil {
		return *new(common.Address), err
	}
	out0 := *abi.ConvertType(out[0], new(common.Address)).(*common.Address)
	return out0, nil
}

// PackRenounceOwnership is the Go binding used to pack the parameters required for calling
// the contract method with ID 0x715018a6.  This method will panic if any
// invalid/nil inputs are passed.
//
// Solidity: function renounceOwnership() pure returns()
func (delayedOwner *DelayedOwner) PackRenounceOwnership() []byte {
	enc, err := delayedOwner.abi.Pack("renounceOwnership")
	if err != nil {
		panic(err)
	}
	return enc
}

// TryPackRenounceOwnership is the Go binding used to pack the parameters required for calling
// the contract method with ID 0x715018a6.  This method will return an error
// if any inputs are invalid/nil.
//
// Solidity: function renounceOwnership() pure returns()
func (delayedOwner *DelayedOwner) TryPackRenounceOwnership() ([]byte, error) {
	return delayedOwner.abi.Pack("renounceOwnership")
}

// PackRevoke is the Go binding used to pack the parameters required for calling
// the contract method with ID 0x24ec0503.  This method will panic if any
// invalid/nil inputs are passed.
//
// Solidity: function revoke(uint8 role, address account) returns()
func (delayedOwner *DelayedOwner) PackRevoke(role uint8, account common.Address) []byte {
	enc, err := delayedOwner.abi.Pack("revoke", role, account)
	if err != nil {
		panic(err)
	}
	return enc
}

// TryPackRevoke is the Go binding used to pack the parameters required for calling
// the contract method with ID 0x24ec0503.  This method will return an error
// if any inputs are invalid/nil.
//
// Solidity: function revoke(uint8 role, address account) returns()
func (delayedOwner *DelayedOwner) TryPackRevoke(role uint8, account common.Address) ([]byte, error) {
	return delayedOwner.abi.Pack("revoke", role, account)
}

// PackTransferOwnership is the Go binding used to pack the parameters required for calling
// the contract method with ID 0xf2fde38b.  This method will panic if any
// invalid/nil inputs are passed.
//
// Solidity: function transferOwnership(address next) returns()
func (delayedOwner *DelayedOwner) PackTransferOwnership(next common.Address) []byte {
	enc, err := delayedOwner.abi.Pack("transferOwnership", next)
	if err != nil {
		panic(err)
	}
	return enc
}

// TryPackTransferOwnership is the Go binding used to pack the parameters required for calling
// the contract method with ID 0xf2fde38b.  This method will return an error
// if any inputs are invalid/nil.
//
// Solidity: function transferOwnership(address next) returns()
func (delayedOwner *DelayedOwner) TryPackTransferOwnership(next common.Address) ([]byte, error) {
	return delayedOwner.abi.Pack("transferOwnership", next)
}

// DelayedOwnerApprovalEnded represents a ApprovalEnded event raised by the DelayedOwner contract.
type DelayedOwnerApprovalEnded struct {
	Role    uint8
	Account common.Address
	Raw     *types.Log // Blockchain specific contextual infos
}

const DelayedOwnerApprovalEndedEventName = "ApprovalEnded"

// ContractEventName returns the user-defined event name.
func (DelayedOwnerApprovalEnded) ContractEventName() string {
	return DelayedOwnerApprovalEndedEventName
}

// UnpackApprovalEndedEvent is the Go binding that unpacks the event data emitted
// by contract.
//
// Solidity: event ApprovalEnded(uint8 indexed role, address indexed account)
func (delayedOwner *DelayedOwner) UnpackApprovalEndedEvent(log *types.Log) (*DelayedOwnerApprovalEnded, error) {
	event := "ApprovalEnded"
	if len(log.Topics) == 0 {
		return nil, bind.ErrNoEventSignature
	}
	if log.Topics[0] != delayedOwner.abi.Events[event].ID {
		return nil, bind.ErrEventSignatureMismatch
	}
	out := new(DelayedOwnerApprovalEnded)
	if len(log.Data) > 0 {
		if err := delayedOwner.abi.UnpackIntoInterface(out, event, log.Data); err != nil {
			return nil, err
		}
	}
	var indexed abi.Arguments
	for _, arg := range delayedOwner.abi.Events[event].Inputs {
		if arg.Indexed {
			indexed = append(indexed, arg)
		}
	}
	if err := abi.ParseTopics(out, indexed, log.Topics[1:]); err != nil {
		return nil, err
	}
	out.Raw = log
	return out, nil
}

// DelayedOwnerApproved represents a Approved event raised by the DelayedOwner contract.
type DelayedOwnerApproved struct {
	Role       uint8
	Account    common.Address
	UsableFrom uint64
	Raw        *types.Log // Blockchain specific contextual infos
}

const DelayedOwnerApprovedEventName = "Approved"

// ContractEventName returns the user-defined event name.
func (DelayedOwnerApproved) ContractEventName() string {
	return DelayedOwnerApprovedEventName
}

// UnpackApprovedEvent is the Go binding that unpacks the event data emitted
// by contract.
//
// Solidity: event Approved(uint8 indexed role, address indexed account, uint64 usableFrom)
func (delayedOwner *DelayedOwner) UnpackApprovedEvent(log *types.Log) (*DelayedOwnerApproved, error) {
	event := "Approved"
	if len(log.Topics) == 0 {
		return nil, bind.ErrNoEventSignature
	}
	if log.Topics[0] != delayedOwner.abi.Events[event].ID {
		return nil, bind.ErrEventSignatureMismatch
	}
	out := new(DelayedOwnerApproved)
	if len(log.Data) > 0 {
		if err := delayedOwner.abi.UnpackIntoInterface(out, event, log.Data); err != nil {
			return nil, err
		}
	}
	var indexed abi.Arguments
	for _, arg := range delayedOwner.abi.Events[event].Inputs {
		if arg.Indexed {
			indexed = append(indexed, arg)
		}
	}
	if err := abi.ParseTopics(out, indexed, log.Topics[1:]); err != nil {
		return nil, err
	}
	out.Raw = log
	return out, nil
}

// DelayedOwnerOwnershipTransferStarted represents a OwnershipTransferStarted event raised by the DelayedOwner contract.
type DelayedOwnerOwnershipTransferStarted struct {
	PreviousOwner common.Address
	NewOwner      common.Address
	Raw           *types.Log // Blockchain specific contextual infos
}

const DelayedOwnerOwnershipTransferStartedEventName = "OwnershipTransferStarted"

// ContractEventName returns the user-defined event name.
func (DelayedOwnerOwnershipTransferStarted) ContractEventName() string {
	return DelayedOwnerOwnershipTransferStartedEventName
}

// UnpackOwnershipTransferStartedEvent is the Go binding that unpacks the event data emitted
// by contract.
//
// Solidity: event OwnershipTransferStarted(address indexed previousOwner, address indexed newOwner)
func (delayedOwner *DelayedOwner) UnpackOwnershipTransferStartedEvent(log *types.Log) (*DelayedOwnerOwnershipTransferStarted, error) {
	event := "OwnershipTransferStarted"
	if len(log.Topics) == 0 {
		return nil, bind.ErrNoEventSignature
	}
	if log.Topics[0] != delayedOwner.abi.Events[event].ID {
		return nil, bind.ErrEventSignatureMismatch
	}
	out := new(DelayedOwnerOwnershipTransferStarted)
	if len(log.Data) > 0 {
		if err := delayedOwner.abi.UnpackIntoInterface(out, event, log.Data); err != nil {
			return nil, err
		}
	}
	var indexed abi.Arguments
	for _, arg := range delayedOwner.abi.Events[event].Inputs {
		if arg.Indexed {
			indexed = append(indexed, arg)
		}
	}
	if err := abi.ParseTopics(out, indexed, log.Topics[1:]); err != nil {
		return nil, err
	}
	out.Raw = log
	return out, nil
}

// DelayedOwnerOwnershipTransferred represents a OwnershipTransferred event raised by the DelayedOwner contract.
type DelayedOwnerOwnershipTransferred struct {
	PreviousOwner common.Address
	NewOwner      common.Address
	Raw           *types.Log // Blockchain specific contextual infos
}

const DelayedOwnerOwnershipTransferredEventName = "OwnershipTransferred"

// ContractEventName returns the user-defined event name.
func (DelayedOwnerOwnershipTransferred) ContractEventName() string {
	return DelayedOwnerOwnershipTransferredEventName
}

// UnpackOwnershipTransferredEvent is the Go binding that unpacks the event data emitted
// by contract.
//
// Solidity: event OwnershipTransferred(address indexed previousOwner, address indexed newOwner)
func (delayedOwner *DelayedOwner) UnpackOwnershipTransferredEvent(log *types.Log) (*DelayedOwnerOwnershipTransferred, error) {
	event := "OwnershipTransferred"
	if len(log.Topics) == 0 {
		return nil, bind.ErrNoEventSignature
	}
	if log.Topics[0] != delayedOwner.abi.Events[event].ID {
		return nil, bind.ErrEventSignatureMismatch
	}
	out := new(DelayedOwnerOwnershipTransferred)
	if len(log.Data) > 0 {
		if err := delayedOwner.abi.UnpackIntoInterface(out, event, log.Data); err != nil {
			return nil, err
		}
	}
	var indexed abi.Arguments
	for _, arg := range delayedOwner.abi.Events[event].Inputs {
		if arg.Indexed {
			indexed = append(indexed, arg)
		}
	}
	if err := abi.ParseTopics(out, indexed, log.Topics[1:]); err != nil {
		return nil, err
	}
	out.Raw = log
	return out, nil
}

// UnpackError attempts to decode the provided error data using user-defined
// error definitions.
func (delayedOwner *DelayedOwner) UnpackError(raw []byte) (any, error) {
	if bytes.Equal(raw[:4], delayedOwner.abi.Errors["AddressEmptyCode"].ID.Bytes()[:4]) {
		return delayedOwner.UnpackAddressEmptyCodeError(raw[4:])
	}
	if bytes.Equal(raw[:4], delayedOwner.abi.Errors["AdminNeeded"].ID.Bytes()[:4]) {
		return delayedOwner.UnpackAdminNeededError(raw[4:])
	}
	if bytes.Equal(raw[:4], delayedOwner.abi.Errors["AlreadyApproved"].ID.Bytes()[:4]) {
		return delayedOwner.UnpackAlreadyApprovedError(raw[4:])
	}
	if bytes.Equal(raw[:4], delayedOwner.abi.Errors["DelayTooShort"].ID.Bytes()[:4]) {
		return delayedOwner.UnpackDelayTooShortError(raw[4:])
	}
	if bytes.Equal(raw[:4], delayedOwner.abi.Errors["FailedCall"].ID.Bytes()[:4]) {
		return delayedOwner.UnpackFailedCallError(raw[4:])
	}
	if bytes.Equal(raw[:4], delayedOwner.abi.Errors["InsufficientBalance"].ID.Bytes()[:4]) {
		return delayedOwner.UnpackInsufficientBalanceError(raw[4:])
	}
	if bytes.Equal(raw[:4], delayedOwner.abi.Errors["NotApproved"].ID.Bytes()[:4]) {
		return delayedOwner.UnpackNotApprovedError(raw[4:])
	}
	if bytes.Equal(raw[:4], delayedOwner.abi.Errors["OwnableInvalidOwner"].ID.Bytes()[:4]) {
		return delayedOwner.UnpackOwnableInvalidOwnerError(raw[4:])
	}
	if bytes.Equal(raw[:4], delayedOwner.abi.Errors["OwnableUnauthorizedAccount"].ID.Bytes()[:4]) {
		return delayedOwner.UnpackOwnableUnauthorizedAccountError(raw[4:])
	}
	if bytes.Equal(raw[:4], delayedOwner.abi.Errors["StillWaiting"].ID.Bytes()[:4]) {
		return delayedOwner.UnpackStillWaitingError(raw[4:])
	}
	if bytes.Equal(raw[:4], delayedOwner.abi.Errors["TooManyApprovals"].ID.Bytes()[:4]) {
		return delayedOwner.UnpackTooManyApprovalsError(raw[4:])
	}
	return nil, errors.New("Unknown error")
}

// DelayedOwnerAddressEmptyCode represents a AddressEmptyCode error raised by the DelayedOwner contract.
type DelayedOwnerAddressEmptyCode struct {
	Target common.Address
}

// ErrorID returns the hash of canonical representation of the error's signature.
//
// Solidity: error AddressEmptyCode(address target)
func DelayedOwnerAddressEmptyCodeErrorID() common.Hash {
	return common.HexToHash("0x9996b315c842ff135b8fc4a08ad5df1c344efbc03d2687aecc0678050d2aac89")
}

// UnpackAddressEmptyCodeError is the Go binding used to decode the provided
// error data into the corresponding Go error struct.
//
// Solidity: error AddressEmptyCode(address target)
func (delayedOwner *DelayedOwner) UnpackAddressEmptyCodeError(raw []byte) (*DelayedOwnerAddressEmptyCode, error) {
	out := new(DelayedOwnerAddressEmptyCode)
	if err := delayedOwner.abi.UnpackIntoInterface(out, "AddressEmptyCode", raw); err != nil {
		return nil, err
	}
	return out, nil
}

// DelayedOwnerAdminNeeded represents a AdminNeeded error raised by the DelayedOwner contract.
type DelayedOwnerAdminNeeded struct {
}

// ErrorID returns the hash of canonical representation of the error's signature.
//
// Solidity: error AdminNeeded()
func DelayedOwnerAdminNeededErrorID() common.Hash {
	return common.HexToHash("0xf60d236108a53da01b446c778b92cd67156d0bc294265dbb6da8ce5d7545bdcb")
}

// UnpackAdminNeededError is the Go binding used to decode the provided
// error data into the corresponding Go error struct.
//
// Solidity: error AdminNeeded()
func (delayedOwner *DelayedOwner) UnpackAdminNeededError(raw []byte) (*DelayedOwnerAdminNeeded, error) {
	out := new(DelayedOwnerAdminNeeded)
	if err := delayedOwner.abi.UnpackIntoInterface(out, "AdminNeeded", raw); err != nil {
		return nil, err
	}
	return out, nil
}

// DelayedOwnerAlreadyApproved represents a AlreadyApproved error raised by the DelayedOwner contract.
type DelayedOwnerAlreadyApproved struct {
	Role    uint8
	Account common.Address
}

// ErrorID returns the hash of canonical representation of the error's signature.
//
// Solidity: error AlreadyApproved(uint8 role, address account)
func DelayedOwnerAlreadyApprovedErrorID() common.Hash {
	return common.HexToHash("0xff4c81e26eb0186aff4b410576c337e1f108d38e50ec1cfb2b8f6cb30d05623c")
}

// UnpackAlreadyApprovedError is the Go binding used to decode the provided
// error data into the corresponding Go error struct.
//
// Solidity: error AlreadyApproved(uint8 role, address account)
func (delayedOwner *DelayedOwner) UnpackAlreadyApprovedError(raw []byte) (*DelayedOwnerAlreadyApproved, error) {
	out := new(DelayedOwnerAlreadyApproved)
	if err := delayedOwner.abi.UnpackIntoInterface(out, "AlreadyApproved", raw); err != nil {
		return nil, err
	}
	return out, nil
}

// DelayedOwnerDelayTooShort represents a DelayTooShort error raised by the DelayedOwner contract.
type DelayedOwnerDelayTooShort struct {
	ExitDeadline uint64
}

// ErrorID returns the hash of canonical representation of the error's signature.
//
// Solidity: error DelayTooShort(uint64 exitDeadline)
func DelayedOwnerDelayTooShortErrorID() common.Hash {
	return common.HexToHash("0xe0d4751b527cf213c40768ede2e5c8d753deccfaad0c0a56adc37b221de48592")
}

// UnpackDelayTooShortError is the Go binding used to decode the provided
// error data into the corresponding Go error struct.
//
// Solidity: error DelayTooShort(uint64 exitDeadline)
func (delayedOwner *DelayedOwner) UnpackDelayTooShortError(raw []byte) (*DelayedOwnerDelayTooShort, error) {
	out := new(DelayedOwnerDelayTooShort)
	if err := delayedOwner.abi.UnpackIntoInterface(out, "DelayTooShort", raw); err != nil {
		return nil, err
	}
	return out, nil
}

// DelayedOwnerFailedCall represents a FailedCall error raised by the DelayedOwner contract.
type DelayedOwnerFailedCall struct {
}

// ErrorID returns the hash of canonical representation of the error's signature.
//
// Solidity: error FailedCall()
func DelayedOwnerFailedCallErrorID() common.Hash {
	return common.HexToHash("0xd6bda27508c0fb6d8a39b4b122878dab26f731a7d4e4abe711dd3731899052a4")
}

// UnpackFailedCallError is the Go binding used to decode the provided
// error data into the corresponding Go error struct.
//
// Solidity: error FailedCall()
func (delayedOwner *DelayedOwner) UnpackFailedCallError(raw []byte) (*DelayedOwnerFailedCall, error) {
	out := new(DelayedOwnerFailedCall)
	if err := delayedOwner.abi.UnpackIntoInterface(out, "FailedCall", raw); err != nil {
		return nil, err
	}
	return out, nil
}

// DelayedOwnerInsufficientBalance represents a InsufficientBalance error raised by the DelayedOwner contract.
type DelayedOwnerInsufficientBalance struct {
	Balance *big.Int
	Needed  *big.Int
}

// ErrorID returns the hash of canonical representation of the error's signature.
//
// Solidity: error InsufficientBalance(uint256 balance, uint256 needed)
func DelayedOwnerInsufficientBalanceErrorID() common.Hash {
	return common.HexToHash("0xcf4791818fba6e019216eb4864093b4947f674afada5d305e57d598b641dad1d")
}

// UnpackInsufficientBalanceError is the Go binding used to decode the provided
// error data into the corresponding Go error struct.
//
// Solidity: error InsufficientBalance(uint256 balance, uint256 needed)
func (delayedOwner *DelayedOwner) UnpackInsufficientBalanceError(raw []byte) (*DelayedOwnerInsufficientBalance, error) {
	out := new(DelayedOwnerInsufficientBalance)
	if err := delayedOwner.abi.UnpackIntoInterface(out, "InsufficientBalance", raw); err != nil {
		return nil, err
	}
	return out, nil
}

// DelayedOwnerNotApproved represents a NotApproved error raised by the DelayedOwner contract.
type DelayedOwnerNotApproved struct {
	Role    uint8
	Account common.Address
}

// ErrorID returns the hash of canonical representation of the error's signature.
//
// Solidity: error NotApproved(uint8 role, address account)
func DelayedOwnerNotApprovedErrorID() common.Hash {
	return common.HexToHash("0xc2a48d84ec285dbf56ac3dda9afb734571acc7cca4ec24c615cba0dab43d7ed0")
}

// UnpackNotApprovedError is the Go binding used to decode the provided
// error data into the corresponding Go error struct.
//
// Solidity: error NotApproved(uint8 role, address account)
func (delayedOwner *DelayedOwner) UnpackNotApprovedError(raw []byte) (*DelayedOwnerNotApproved, error) {
	out := new(DelayedOwnerNotApproved)
	if err := delayedOwner.abi.UnpackIntoInterface(out, "NotApproved", raw); err != nil {
		return nil, err
	}
	return out, nil
}

// DelayedOwnerOwnableInvalidOwner represents a OwnableInvalidOwner error raised by the DelayedOwner contract.
type DelayedOwnerOwnableInvalidOwner struct {
	Owner common.Address
}

// ErrorID returns the hash of canonical representation of the error's signature.
//
// Solidity: error OwnableInvalidOwner(address owner)
func DelayedOwnerOwnableInvalidOwnerErrorID() common.Hash {
	return common.HexToHash("0x1e4fbdf7f3ef8bcaa855599e3abf48b232380f183f08f6f813d9ffa5bd585188")
}

// UnpackOwnableInvalidOwnerError is the Go binding used to decode the provided
// error data into the corresponding Go error struct.
//
// Solidity: error OwnableInvalidOwner(address owner)
func (delayedOwner *DelayedOwner) UnpackOwnableInvalidOwnerError(raw []byte) (*DelayedOwnerOwnableInvalidOwner, error) {
	out := new(DelayedOwnerOwnableInvalidOwner)
	if err := delayedOwner.abi.UnpackIntoInterface(out, "OwnableInvalidOwner", raw); err != nil {
		return nil, err
	}
	return out, nil
}

// DelayedOwnerOwnableUnauthorizedAccount represents a OwnableUnauthorizedAccount error raised by the DelayedOwner contract.
type DelayedOwnerOwnableUnauthorizedAccount struct {
	Account common.Address
}

// ErrorID returns the hash of canonical representation of the error's signature.
//
// Solidity: error OwnableUnauthorizedAccount(address account)
func DelayedOwnerOwnableUnauthorizedAccountErrorID() common.Hash {
	return common.HexToHash("0x118cdaa7a341953d1887a2245fd6665d741c67c8c50581daa59e1d03373fa188")
}

// UnpackOwnableUnauthorizedAccountError is the Go binding used to decode the provided
// error data into the corresponding Go error struct.
//
// Solidity: error OwnableUnauthorizedAccount(address account)
func (delayedOwner *DelayedOwner) UnpackOwnableUnauthorizedAccountError(raw []byte) (*DelayedOwnerOwnableUnauthorizedAccount, error) {
	out := new(DelayedOwnerOwnableUnauthorizedAccount)
	if err := delayedOwner.abi.UnpackIntoInterface(out, "OwnableUnauthorizedAccount", raw); err != nil {
		return nil, err
	}
	return out, nil
}

// DelayedOwnerStillWaiting represents a StillWaiting error raised by the DelayedOwner contract.
type DelayedOwnerStillWaiting struct {
	Role       uint8
	Account    common.Address
	UsableFrom uint64
}

// ErrorID returns the hash of canonical representation of the error's signature.
//
// Solidity: error StillWaiting(uint8 role, address account, uint64 usableFrom)
func DelayedOwnerStillWaitingErrorID() common.Hash {
	return common.HexToHash("0x839a7165be335c39a4e8e72862a6f8ad91cb4eb96e87707d02c089e31ebdb4ea")
}

// UnpackStillWaitingError is the Go binding used to decode the provided
// error data into the corresponding Go error struct.
//
// Solidity: error StillWaiting(uint8 role, address account, uint64 usableFrom)
func (delayedOwner *DelayedOwner) UnpackStillWaitingError(raw []byte) (*DelayedOwnerStillWaiting, error) {
	out := new(DelayedOwnerStillWaiting)
	if err := delayedOwner.abi.UnpackIntoInterface(out, "StillWaiting", raw); err != nil {
		return nil, err
	}
	return out, nil
}

// DelayedOwnerTooManyApprovals represents a TooManyApprovals error raised by the DelayedOwner contract.
type DelayedOwnerTooManyApprovals struct {
}

// ErrorID returns the hash of canonical representation of the error's signature.
//
// Solidity: error TooManyApprovals()
func DelayedOwnerTooManyApprovalsErrorID() common.Hash {
	return common.HexToHash("0xab8ed0d267cc10aa7e472daaa35a883a71e8426f1c874468a38bc1dc87d7abc6")
}

// UnpackTooManyApprovalsError is the Go binding used to decode the provided
// error data into the corresponding Go error struct.
//
// Solidity: error TooManyApprovals()
func (delayedOwner *DelayedOwner) UnpackTooManyApprovalsError(raw []byte) (*DelayedOwnerTooManyApprovals, error) {
	out := new(DelayedOwnerTooManyApprovals)
	if err := delayedOwner.abi.UnpackIntoInterface(out, "TooManyApprovals", raw); err != nil {
		return nil, err
	}
	return out, nil
}
