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

// BundleReaderMetaData contains all meta data concerning the BundleReader contract.
var BundleReaderMetaData = bind.MetaData{
	ABI: "[{\"inputs\":[{\"internalType\":\"bytes32\",\"name\":\"salt\",\"type\":\"bytes32\"},{\"internalType\":\"bytes[]\",\"name\":\"inputs\",\"type\":\"bytes[]\"},{\"internalType\":\"bytes\",\"name\":\"calls\",\"type\":\"bytes\"}],\"stateMutability\":\"nonpayable\",\"type\":\"constructor\"}]",
	ID:  "f22203c407f121c73b02b2064c9a460714",
	Bin: "0x6080806040523461033a57610567803803809161001c828561037f565b8339810160608282031261033a57815160208301519092906001600160401b03811161033a5781019180601f8401121561033a578251926001600160401b03841161036b578360051b9060405194610077602084018761037f565b85526020808601928201019183831161033a5760208201905b83821061033e575050505060408201516001600160401b03811161033a576100b892016103bd565b90616020926040516100ca858261037f565b61600081526020810194601f19013686375f194301438111610287576040514260c01b6001600160c01b03191660208201908152914060288083019190915281529061011760488361037f565b815190602184015e51600101806001116102875793945f94859491905b87518610156103305760208689010151966102dc578660141a9687155f1461032657625b8d80975b600383018084116102875761040384018091116102875761600081119081156102fc575b506102f0575f988260151a9186518310156102dc5760206101ac9360051b88010151908460601c610410565b8192819382516020840120906040519160208301918c835260ff60f81b9060f81b1660408401526041830152604182526101e760618361037f565b905190206001600160c01b031990811660b09290921b16146102b45790610400610274949392511161029b575b6102636023835160206040519586928284019660ff60f81b9060f81b16875261ffff60f01b9060f01b1660218401528051918291018484015e81015f838201520301601f19810184528361037f565b8151906020848901015e5190610403565b945b601e81018091116102875794610134565b634e487b7160e01b5f52601160045260245ffd5b50506040516102ab60208261037f565b5f81525f610214565b50505094855f198114610287576001019584518110156102dc57602060039186010153610276565b634e487b7160e01b5f52603260045260245ffd5b50509650945050505050f35b90505a906107d08102908082046107d014901517156102875761031f908b610403565b115f610180565b62030d409761015c565b9650945050505050f35b5f80fd5b81516001600160401b03811161033a57602091610360878480948801016103bd565b815201910190610090565b634e487b7160e01b5f52604160045260245ffd5b601f909101601f19168101906001600160401b0382119082101761036b57604052565b6001600160401b03811161036b57601f01601f191660200190565b81601f8201121561033a578051906103d4826103a2565b926103e2604051948561037f565b8284526020838301011161033a57815f9260208093018386015e8301015290565b9190820180921161028757565b60ff821694939192606092906001871461054557600287146104f8575a91808303928311610287575f93600461044b86958460031c90610403565b97146001146104e85760208351930191fa915b3d94831591826104dc575b5081156104c1575b506104b95750610480836103a2565b9261048e604051948561037f565b8084525f61049b826103a2565b6020860190601f19013682373e156104b35760019190565b60029190565b9250505f9190565b90501515806104d1575b5f610471565b5061040084116104cb565b9091505a10905f610469565b839060208451940192f19161045e565b50509293505050803b61050a816103a2565b90610518604051928361037f565b8082525f6020830180943c519020906040519160208301526020825261053f60408361037f565b60019190565b5050929350505031906040519160208301526020825261053f60408361037f56fe",
}

// BundleReader is an auto generated Go binding around an Ethereum contract.
type BundleReader struct {
	abi abi.ABI
}

// GetABI returns the ABI associated with this contract binding.
func (c *BundleReader) GetABI() abi.ABI {
	return c.abi
}

// NewBundleReader creates a new instance of BundleReader.
func NewBundleReader() *BundleReader {
	parsed, err := BundleReaderMetaData.ParseABI()
	if err != nil {
		panic(errors.New("invalid ABI: " + err.Error()))
	}
	return &BundleReader{abi: *parsed}
}

// Instance creates a wrapper for a deployed contract instance at the given address.
// Use this to create the instance object passed to abigen v2 library functions Call, Transact, etc.
func (c *BundleReader) Instance(backend bind.ContractBackend, addr common.Address) *bind.BoundContract {
	return bind.NewBoundContract(addr, c.abi, backend, backend, backend)
}

// PackConstructor is the Go binding used to pack the parameters required for
// contract deployment.
//
// Solidity: constructor(bytes32 salt, bytes[] inputs, bytes calls) returns()
func (bundleReader *BundleReader) PackConstructor(salt [32]byte, inputs [][]byte, calls []byte) []byte {
	enc, err := bundleReader.abi.Pack("", salt, inputs, calls)
	if err != nil {
		panic(err)
	}
	return enc
}

// ClaimsReaderMetaData contains all meta data concerning the ClaimsReader contract.
var ClaimsReaderMetaData = bind.MetaData{
	ABI: "[{\"inputs\":[{\"internalType\":\"contractIClaims\",\"name\":\"holdfast\",\"type\":\"address\"},{\"internalType\":\"bytes\",\"name\":\"indices\",\"type\":\"bytes\"}],\"stateMutability\":\"nonpayable\",\"type\":\"constructor\"}]",
	ID:  "f5a80520b600c090c0168136f03402de69",
	Bin: "0x6080806040523461017d576101ec803803809161001c8285610199565b8339810160408282031261017d5781516001600160a01b038116929083900361017d576020810151906001600160401b03821161017d570181601f8201121561017d5780519061006b826101d0565b926100796040519485610199565b8284526020838301011161017d57815f9260208093018386015e83010152805160031c916100bf6100a9846101d0565b936100b76040519586610199565b8085526101d0565b602084019290601f19013684375f5b84518110156101945760208160031b8301015160c01c6040519063040f04f560e51b82526004820152602081602481875afa908115610189575f9161014b575b5061011c575b6001016100ce565b84518110156101375780600160208193880101539050610114565b634e487b7160e01b5f52603260045260245ffd5b90506020813d8211610181575b8161016560209383610199565b8101031261017d5751801515810361017d575f61010e565b5f80fd5b3d9150610158565b6040513d5f823e3d90fd5b845184f35b601f909101601f19168101906001600160401b038211908210176101bc57604052565b634e487b7160e01b5f52604160045260245ffd5b6001600160401b0381116101bc57601f01601f19166020019056fe",
}

// ClaimsReader is an auto generated Go binding around an Ethereum contract.
type ClaimsReader struct {
	abi abi.ABI
}

// GetABI returns the ABI associated with this contract binding.
func (c *ClaimsReader) GetABI() abi.ABI {
	return c.abi
}

// NewClaimsReader creates a new instance of ClaimsReader.
func NewClaimsReader() *ClaimsReader {
	parsed, err := ClaimsReaderMetaData.ParseABI()
	if err != nil {
		panic(errors.New("invalid ABI: " + err.Error()))
	}
	return &ClaimsReader{abi: *parsed}
}

// Instance creates a wrapper for a deployed contract instance at the given address.
// Use this to create the instance object passed to abigen v2 library functions Call, Transact, etc.
func (c *ClaimsReader) Instance(backend bind.ContractBackend, addr common.Address) *bind.BoundContract {
	return bind.NewBoundContract(addr, c.abi, backend, backend, backend)
}

// PackConstructor is the Go binding used to pack the parameters required for
// contract deployment.
//
// Solidity: constructor(address holdfast, bytes indices) returns()
func (claimsReader *ClaimsReader) PackConstructor(holdfast common.Address, indices []byte) []byte {
	enc, err := claimsReader.abi.Pack("", holdfast, indices)
	if err != nil {
		panic(err)
	}
	return enc
}

// DevelopmentTokenMetaData contains all meta data concerning the DevelopmentToken contract.
var DevelopmentTokenMetaData = bind.MetaData{
	ABI: "[{\"inputs\":[{\"internalType\":\"uint8\",\"name\":\"decimals_\",\"type\":\"uint8\"},{\"internalType\":\"uint256\",\"name\":\"amount\",\"type\":\"uint256\"},{\"internalType\":\"address\",\"name\":\"spender\",\"type\":\"address\"}],\"stateMutability\":\"nonpayable\",\"type\":\"constructor\"},{\"anonymous\":false,\"inputs\":[{\"indexed\":true,\"internalType\":\"address\",\"name\":\"from\",\"type\":\"address\"},{\"indexed\":true,\"internalType\":\"address\",\"name\":\"to\",\"type\":\"address\"},{\"indexed\":false,\"internalType\":\"uint256\",\"name\":\"amount\",\"type\":\"uint256\"}],\"name\":\"Transfer\",\"type\":\"event\"},{\"inputs\":[{\"internalType\":\"address\",\"name\":\"\",\"type\":\"address\"},{\"internalType\":\"address\",\"name\":\"\",\"type\":\"address\"}],\"name\":\"allowance\",\"outputs\":[{\"internalType\":\"uint256\",\"name\":\"\",\"type\":\"uint256\"}],\"stateMutability\":\"view\",\"type\":\"function\"},{\"inputs\":[{\"internalType\":\"address\",\"name\":\"spender\",\"type\":\"address\"},{\"internalType\":\"uint256\",\"name\":\"amount\",\"type\":\"uint256\"}],\"name\":\"approve\",\"outputs\":[{\"internalType\":\"bool\",\"name\":\"\",\"type\":\"bool\"}],\"stateMutability\":\"nonpayable\",\"type\":\"function\"},{\"inputs\":[{\"internalType\":\"address\",\"name\":\"\",\"type\":\"address\"}],\"name\":\"balanceOf\",\"outputs\":[{\"internalType\":\"uint256\",\"name\":\"\",\"type\":\"uint256\"}],\"stateMutability\":\"view\",\"type\":\"function\"},{\"inputs\":[],\"name\":\"decimals\",\"outputs\":[{\"internalType\":\"uint8\",\"name\":\"\",\"type\":\"uint8\"}],\"stateMutability\":\"view\",\"type\":\"function\"},{\"inputs\":[{\"internalType\":\"address\",\"name\":\"to\",\"type\":\"address\"},{\"internalType\":\"uint256\",\"name\":\"amount\",\"type\":\"uint256\"}],\"name\":\"mint\",\"outputs\":[],\"stateMutability\":\"nonpayable\",\"type\":\"function\"},{\"inputs\":[{\"internalType\":\"address\",\"name\":\"to\",\"type\":\"address\"},{\"internalType\":\"uint256\",\"name\":\"amount\",\"type\":\"uint256\"}],\"name\":\"transfer\",\"outputs\":[{\"internalType\":\"bool\",\"name\":\"\",\"type\":\"bool\"}],\"stateMutability\":\"nonpayable\",\"type\":\"function\"},{\"inputs\":[{\"internalType\":\"address\",\"name\":\"from\",\"type\":\"address\"},{\"internalType\":\"address\",\"name\":\"to\",\"type\":\"address\"},{\"internalType\":\"uint256\",\"name\":\"amount\",\"type\":\"uint256\"}],\"name\":\"transferFrom\",\"outputs\":[{\"internalType\":\"bool\",\"name\":\"\",\"type\":\"bool\"}],\"stateMutability\":\"nonpayable\",\"type\":\"function\"}]",
	ID:  "ba2d9e5eece2466ac72d0c87eeb76d85f2",
	Bin: "0x60a0346100f457601f61046438819003918201601f19168301916001600160401b038311848410176100f8578084926060946040528339810103126100f457805160ff811681036100f45760208201516040909201516001600160a01b03811691908290036100f457608052335f525f60205260405f208054908382018092116100e057556040518281525f7fddf252ad1be2c89b69c2b068fc378daa952ba7f163c4a11628f55a4df523b3ef60203393a3335f52600160205260405f20905f5260205260405f2055604051610357908161010d8239608051816101ab0152f35b634e487b7160e01b5f52601160045260245ffd5b5f80fd5b634e487b7160e01b5f52604160045260245ffdfe60806040526004361015610011575f80fd5b5f3560e01c8063095ea7b31461023157806323b872dd146101cf578063313ce5671461019257806340c10f191461012757806370a08231146100f0578063a9059cbb146100be5763dd62ed3e14610066575f80fd5b346100ba5760403660031901126100ba5761007f610279565b6001600160a01b0361008f61028f565b91165f5260016020526001600160a01b0360405f2091165f52602052602060405f2054604051908152f35b5f80fd5b346100ba5760403660031901126100ba5760206100e66100dc610279565b60243590336102ec565b6040519015158152f35b346100ba5760203660031901126100ba576001600160a01b03610111610279565b165f525f602052602060405f2054604051908152f35b346100ba5760403660031901126100ba57610140610279565b5f7fddf252ad1be2c89b69c2b068fc378daa952ba7f163c4a11628f55a4df523b3ef60206001600160a01b03602435941693848452838252604084206101878282546102df565b9055604051908152a3005b346100ba575f3660031901126100ba57602060405160ff7f0000000000000000000000000000000000000000000000000000000000000000168152f35b346100ba5760603660031901126100ba5760206100e66101ed610279565b6101f561028f565b604435916001600160a01b0381165f526001855260405f206001600160a01b0333165f52855260405f2061022a8482546102a5565b90556102ec565b346100ba5760403660031901126100ba5761024a610279565b335f5260016020526001600160a01b0360405f2091165f5260205260405f206024359055602060405160018152f35b600435906001600160a01b03821682036100ba57565b602435906001600160a01b03821682036100ba57565b919082039182116102b257565b7f4e487b71000000000000000000000000000000000000000000000000000000005f52601160045260245ffd5b919082018092116102b257565b60206001600160a01b03807fddf252ad1be2c89b69c2b068fc378daa952ba7f163c4a11628f55a4df523b3ef931693845f525f835260405f206103308782546102a5565b90551693845f525f825260405f206103498282546102df565b9055604051908152a360019056",
}

// DevelopmentToken is an auto generated Go binding around an Ethereum contract.
type DevelopmentToken struct {
	abi abi.ABI
}

// GetABI returns the ABI associated with this contract binding.
func (c *DevelopmentToken) GetABI() abi.ABI {
	return c.abi
}

// NewDevelopmentToken creates a new instance of DevelopmentToken.
func NewDevelopmentToken() *DevelopmentToken {
	parsed, err := DevelopmentTokenMetaData.ParseABI()
	if err != nil {
		panic(errors.New("invalid ABI: " + err.Error()))
	}
	return &DevelopmentToken{abi: *parsed}
}

// Instance creates a wrapper for a deployed contract instance at the given address.
// Use this to create the instance object passed to abigen v2 library functions Call, Transact, etc.
func (c *DevelopmentToken) Instance(backend bind.ContractBackend, addr common.Address) *bind.BoundContract {
	return bind.NewBoundContract(addr, c.abi, backend, backend, backend)
}

// PackConstructor is the Go binding used to pack the parameters required for
// contract deployment.
//
// Solidity: constructor(uint8 decimals_, uint256 amount, address spender) returns()
func (developmentToken *DevelopmentToken) PackConstructor(decimals_ uint8, amount *big.Int, spender common.Address) []byte {
	enc, err := developmentToken.abi.Pack("", decimals_, amount, spender)
	if err != nil {
		panic(err)
	}
	return enc
}

// PackAllowance is the Go binding used to pack the parameters required for calling
// the contract method with ID 0xdd62ed3e.  This method will panic if any
// invalid/nil inputs are passed.
//
// Solidity: function allowance(address , address ) view returns(uint256)
func (developmentToken *DevelopmentToken) PackAllowance(arg0 common.Address, arg1 common.Address) []byte {
	enc, err := developmentToken.abi.Pack("allowance", arg0, arg1)
	if err != nil {
		panic(err)
	}
	return enc
}

// TryPackAllowance is the Go binding used to pack the parameters required for calling
// the contract method with ID 0xdd62ed3e.  This method will return an error
// if any inputs are invalid/nil.
//
// Solidity: function allowance(address , address ) view returns(uint256)
func (developmentToken *DevelopmentToken) TryPackAllowance(arg0 common.Address, arg1 common.Address) ([]byte, error) {
	return developmentToken.abi.Pack("allowance", arg0, arg1)
}

// UnpackAllowance is the Go binding that unpacks the parameters returned
// from invoking the contract method with ID 0xdd62ed3e.
//
// Solidity: function allowance(address , address ) view returns(uint256)
func (developmentToken *DevelopmentToken) UnpackAllowance(data []byte) (*big.Int, error) {
	out, err := developmentToken.abi.Unpack("allowance", data)
	if err != nil {
		return new(big.Int), err
	}
	out0 := abi.ConvertType(out[0], new(big.Int)).(*big.Int)
	return out0, nil
}

// PackApprove is the Go binding used to pack the parameters required for calling
// the contract method with ID 0x095ea7b3.  This method will panic if any
// invalid/nil inputs are passed.
//
// Solidity: function approve(address spender, uint256 amount) returns(bool)
func (developmentToken *DevelopmentToken) PackApprove(spender common.Address, amount *big.Int) []byte {
	enc, err := developmentToken.abi.Pack("approve", spender, amount)
	if err != nil {
		panic(err)
	}
	return enc
}

// TryPackApprove is the Go binding used to pack the parameters required for calling
// the contract method with ID 0x095ea7b3.  This method will return an error
// if any inputs are invalid/nil.
//
// Solidity: function approve(address spender, uint256 amount) returns(bool)
func (developmentToken *DevelopmentToken) TryPackApprove(spender common.Address, amount *big.Int) ([]byte, error) {
	return developmentToken.abi.Pack("approve", spender, amount)
}

// UnpackApprove is the Go binding that unpacks the parameters returned
// from invoking the contract method with ID 0x095ea7b3.
//
// Solidity: function approve(address spender, uint256 amount) returns(bool)
func (developmentToken *DevelopmentToken) UnpackApprove(data []byte) (bool, error) {
	out, err := developmentToken.abi.Unpack("approve", data)
	if err != nil {
		return *new(bool), err
	}
	out0 := *abi.ConvertType(out[0], new(bool)).(*bool)
	return out0, nil
}

// PackBalanceOf is the Go binding used to pack the parameters required for calling
// the contract method with ID 0x70a08231.  This method will panic if any
// invalid/nil inputs are passed.
//
// Solidity: function balanceOf(address ) view returns(uint256)
func (developmentToken *DevelopmentToken) PackBalanceOf(arg0 common.Address) []byte {
	enc, err := developmentToken.abi.Pack("balanceOf", arg0)
	if err != nil {
		panic(err)
	}
	return enc
}

// TryPackBalanceOf is the Go binding used to pack the parameters required for calling
// the contract method with ID 0x70a08231.  This method will return an error
// if any inputs are invalid/nil.
//
// Solidity: function balanceOf(address ) view returns(uint256)
func (developmentToken *DevelopmentToken) TryPackBalanceOf(arg0 common.Address) ([]byte, error) {
	return developmentToken.abi.Pack("balanceOf", arg0)
}

// UnpackBalanceOf is the Go binding that unpacks the parameters returned
// from invoking the contract method with ID 0x70a08231.
//
// Solidity: function balanceOf(address ) view returns(uint256)
func (developmentToken *DevelopmentToken) UnpackBalanceOf(data []byte) (*big.Int, error) {
	out, err := developmentToken.abi.Unpack("balanceOf", data)
	if err != nil {
		return new(big.Int), err
	}
	out0 := abi.ConvertType(out[0], new(big.Int)).(*big.Int)
	return out0, nil
}

// PackDecimals is the Go binding used to pack the parameters required for calling
// the contract method with ID 0x313ce567.  This method will panic if any
// invalid/nil inputs are passed.
//
// Solidity: function decimals() view returns(uint8)
func (developmentToken *DevelopmentToken) PackDecimals() []byte {
	enc, err := developmentToken.abi.Pack("decimals")
	if err != nil {
		panic(err)
	}
	return enc
}

// TryPackDecimals is the Go binding used to pack the parameters required for calling
// the contract method with ID 0x313ce567.  This method will return an error
// if any inputs are invalid/nil.
//
// Solidity: function decimals() view returns(uint8)
func (developmentToken *DevelopmentToken) TryPackDecimals() ([]byte, error) {
	return developmentToken.abi.Pack("decimals")
}

// UnpackDecimals is the Go binding that unpacks the parameters returned
// from invoking the contract method with ID 0x313ce567.
//
// Solidity: function decimals() view returns(uint8)
func (developmentToken *DevelopmentToken) UnpackDecimals(data []byte) (uint8, error) {
	out, err := developmentToken.abi.Unpack("decimals", data)
	if err != nil {
		return *new(uint8), err
	}
	out0 := *abi.ConvertType(out[0], new(uint8)).(*uint8)
	return out0, nil
}

// PackMint is the Go binding used to pack the parameters required for calling
// the contract method with ID 0x40c10f19.  This method will panic if any
// invalid/nil inputs are passed.
//
// Solidity: function mint(address to, uint256 amount) returns()
func (developmentToken *DevelopmentToken) PackMint(to common.Address, amount *big.Int) []byte {
	enc, err := developmentToken.abi.Pack("mint", to, amount)
	if err != nil {
		panic(err)
	}
	return enc
}

// TryPackMint is the Go binding used to pack the parameters required for calling
// the contract method with ID 0x40c10f19.  This method will return an error
// if any inputs are invalid/nil.
//
// Solidity: function mint(address to, uint256 amount) returns()
func (developmentToken *DevelopmentToken) TryPackMint(to common.Address, amount *big.Int) ([]byte, error) {
	return developmentToken.abi.Pack("mint", to, amount)
}

// PackTransfer is the Go binding used to pack the parameters required for calling
// the contract method with ID 0xa9059cbb.  This method will panic if any
// invalid/nil inputs are passed.
//
// Solidity: function transfer(address to, uint256 amount) returns(bool)
func (developmentToken *DevelopmentToken) PackTransfer(to common.Address, amount *big.Int) []byte {
	enc, err := developmentToken.abi.Pack("transfer", to, amount)
	if err != nil {
		panic(err)
	}
	return enc
}

// TryPackTransfer is the Go binding used to pack the parameters required for calling
// the contract method with ID 0xa9059cbb.  This method will return an error
// if any inputs are invalid/nil.
//
// Solidity: function transfer(address to, uint256 amount) returns(bool)
func (developmentToken *DevelopmentToken) TryPackTransfer(to common.Address, amount *big.Int) ([]byte, error) {
	return developmentToken.abi.Pack("transfer", to, amount)
}

// UnpackTransfer is the Go binding that unpacks the parameters returned
// from invoking the contract method with ID 0xa9059cbb.
//
// Solidity: function transfer(address to, uint256 amount) returns(bool)
func (developmentToken *DevelopmentToken) UnpackTransfer(data []byte) (bool, error) {
	out, err := developmentToken.abi.Unpack("transfer", data)
	if err != nil {
		return *new(bool), err
	}
	out0 := *abi.ConvertType(out[0], new(bool)).(*bool)
	return out0, nil
}

// PackTransferFrom is the Go binding used to pack the parameters required for calling
// the contract method with ID 0x23b872dd.  This method will panic if any
// invalid/nil inputs are passed.
//
// Solidity: function transferFrom(address from, address to, uint256 amount) returns(bool)
func (developmentToken *DevelopmentToken) PackTransferFrom(from common.Address, to common.Address, amount *big.Int) []byte {
	enc, err := developmentToken.abi.Pack("transferFrom", from, to, amount)
	if err != nil {
		panic(err)
	}
	return enc
}

// TryPackTransferFrom is the Go binding used to pack the parameters required for calling
// the contract method with ID 0x23b872dd.  This method will return an error
// if any inputs are invalid/nil.
//
// Solidity: function transferFrom(address from, address to, uint256 amount) returns(bool)
func (developmentToken *DevelopmentToken) TryPackTransferFrom(from common.Address, to common.Address, amount *big.Int) ([]byte, error) {
	return developmentToken.abi.Pack("transferFrom", from, to, amount)
}

// UnpackTransferFrom is the Go binding that unpacks the parameters returned
// from invoking the contract method with ID 0x23b872dd.
//
// Solidity: function transferFrom(address from, address to, uint256 amount) returns(bool)
func (developmentToken *DevelopmentToken) UnpackTransferFrom(data []byte) (bool, error) {
	out, err := developmentToken.abi.Unpack("transferFrom", data)
	if err != nil {
		return *new(bool), err
	}
	out0 := *abi.ConvertType(out[0], new(bool)).(*bool)
	return out0, nil
}

// DevelopmentTokenTransfer represents a Transfer event raised by the DevelopmentToken contract.
type DevelopmentTokenTransfer struct {
	From   common.Address
	To     common.Address
	Amount *big.Int
	Raw    *types.Log // Blockchain specific contextual infos
}

const DevelopmentTokenTransferEventName = "Transfer"

// ContractEventName returns the user-defined event name.
func (DevelopmentTokenTransfer) ContractEventName() string {
	return DevelopmentTokenTransferEventName
}

// UnpackTransferEvent is the Go binding that unpacks the event data emitted
// by contract.
//
// Solidity: event Transfer(address indexed from, address indexed to, uint256 amount)
func (developmentToken *DevelopmentToken) UnpackTransferEvent(log *types.Log) (*DevelopmentTokenTransfer, error) {
	event := "Transfer"
	if len(log.Topics) == 0 {
		return nil, bind.ErrNoEventSignature
	}
	if log.Topics[0] != developmentToken.abi.Events[event].ID {
		return nil, bind.ErrEventSignatureMismatch
	}
	out := new(DevelopmentTokenTransfer)
	if len(log.Data) > 0 {
		if err := developmentToken.abi.UnpackIntoInterface(out, event, log.Data); err != nil {
			return nil, err
		}
	}
	var indexed abi.Arguments
	for _, arg := range developmentToken.abi.Events[event].Inputs {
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
