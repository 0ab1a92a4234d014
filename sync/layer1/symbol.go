package layer1

import (
	"bytes"
	"context"
	"fmt"

	"github.com/ethereum/go-ethereum/accounts/abi"
)

// TokenSymbol returns the symbol that an ERC-20 token states, or "" if it states none. The token chooses this text, so
// the caller must check it.
func (c *Client) TokenSymbol(ctx context.Context, token [20]byte, at Tag) (string, error) {
	out, err := c.askToken(ctx, token, tokenCall("symbol()"), at)
	if failedInEVM(err) {
		return "", nil // the token has no such method
	}
	if err != nil {
		return "", fmt.Errorf("read the symbol of %x: %w", token, err)
	}
	return decodeSymbol(out), nil
}

// decodeSymbol reads a string, or the bytes32 that early tokens return. Anything else is "".
func decodeSymbol(out []byte) string {
	if len(out) == 32 {
		return string(bytes.TrimRight(out, "\x00"))
	}
	values, err := abi.Arguments{{Type: abi.Type{T: abi.StringTy}}}.Unpack(out)
	if err != nil {
		return ""
	}
	symbol, _ := values[0].(string)
	return symbol
}
