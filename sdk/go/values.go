package orrery

import (
	"encoding/hex"
	"encoding/json"
	"fmt"
	"math/big"
)

const (
	plainAmountBitsMax = 53
	amountBytes        = 32
)

// Bytes travel as {"$bytes": "00ff"}.
type Bytes []byte

type taggedBytes struct {
	Digits string `json:"$bytes"`
}

func (b Bytes) MarshalJSON() ([]byte, error) {
	return json.Marshal(taggedBytes{hex.EncodeToString(b)})
}

func (b *Bytes) UnmarshalJSON(text []byte) (err error) {
	var tagged taggedBytes
	if err = json.Unmarshal(text, &tagged); err == nil {
		*b, err = hex.DecodeString(tagged.Digits)
	}
	return err
}

// Amount is a number of tokens below 2^256. It travels as a number below 2^53, and as 32 bytes from there on.
type Amount struct{ big.Int }

// AmountOf returns an amount that fits 64 bits.
//
//	fee := orrery.AmountOf(1)
func AmountOf(tokens uint64) (amount Amount) {
	amount.SetUint64(tokens)
	return amount
}

func (amount Amount) String() string { return amount.Int.String() }

func (amount Amount) MarshalJSON() ([]byte, error) {
	if amount.Sign() < 0 || amount.BitLen() > 8*amountBytes {
		return nil, fmt.Errorf("an amount is from 0 to 2^256 - 1, not %s", amount)
	}
	if amount.BitLen() <= plainAmountBitsMax {
		return amount.Int.MarshalJSON()
	}
	return Bytes(amount.FillBytes(make([]byte, amountBytes))).MarshalJSON()
}

func (amount *Amount) UnmarshalJSON(text []byte) error {
	if len(text) == 0 || text[0] != '{' {
		return amount.Int.UnmarshalJSON(text)
	}
	var digits Bytes
	if err := digits.UnmarshalJSON(text); err != nil {
		return err
	}
	amount.SetBytes(digits)
	return nil
}
