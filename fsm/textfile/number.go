package textfile

// Numbers are amounts of money. So Number accepts a text only if it has a single meaning.

import (
	"errors"
	"fmt"
	"regexp"
	"strconv"
	"strings"
)

// groupMarks are the characters that may only separate thousands. A point or a comma may also begin a fraction.
var groupMarks = strings.NewReplacer("\u00a0", " ", "\u202f", " ", "\u2009", " ", "\u2007", " ", "'", " ", "’", " ", "_", " ")

// numeral matches digits in groups, and an optional exponent.
var numeral = regexp.MustCompile(`^(\d+(?:[ ,.]\d+)*)(?:[eE]([+-]?\d{1,3}))?$`)

// Number reads a number as databases and spreadsheets write it, and returns it times ten to the power of decimals. An error
// says what is wrong with the text, or its possible meanings, and what to write instead.
func Number(text string, decimals, bits int) (uint64, error) {
	if decimals == 0 {
		if n, err := strconv.ParseUint(text, 10, bits); err == nil {
			return n, nil
		}
	}
	digits, err := scaled(text, decimals)
	if err != nil {
		return 0, err
	}
	n, err := strconv.ParseUint(digits, 10, bits)
	if err != nil {
		return 0, fmt.Errorf("is above %d, the largest number here", ^uint64(0)>>(64-bits))
	}
	return n, nil
}

// scaled returns the digits of a number times ten to the power of decimals.
func scaled(text string, decimals int) (string, error) {
	text = strings.TrimPrefix(strings.TrimLeft(text, "'’"), "+") // a spreadsheet marks text with an apostrophe
	switch {
	case text == "":
		return "", errors.New("is empty: write the number, 0 for none")
	case strings.ContainsRune("-−(", []rune(text)[0]):
		return "", errors.New("is negative: no number in a book is")
	}
	parts := numeral.FindStringSubmatch(groupMarks.Replace(text))
	if parts == nil && decimals > 0 {
		return "", errors.New("is not a number: write digits and a decimal point alone, such as 1234.5")
	}
	if parts == nil {
		return "", errors.New("is not a whole number: write digits alone, such as 1234")
	}
	whole, fraction, err := split(parts[1])
	if err != nil {
		return "", err
	}
	exponent := 0
	if parts[2] != "" {
		exponent, _ = strconv.Atoi(parts[2])
		if lossy(whole, fraction, exponent) {
			return "", errors.New("may have lost digits: a spreadsheet rounds a number that it writes in this way. Format the column as a number without decimals, and save the file again")
		}
	}
	for exponent += decimals; exponent > 0; exponent-- {
		next := "0"
		if fraction != "" {
			next, fraction = fraction[:1], fraction[1:]
		}
		whole += next
	}
	if exponent < 0 || strings.Trim(fraction, "0") != "" {
		if decimals > 0 {
			return "", fmt.Errorf("has more than %d decimals", decimals)
		}
		return "", errors.New("is not a whole number: write it in the smallest unit, without a fraction")
	}
	return whole, nil
}

// lossy reports whether a number with an exponent may have lost digits. Excel writes numbers of more than 11 digits with an
// exponent and 6 of their digits. If a column is formatted so, it writes every number with an exponent and 3 digits. A
// number with all of its digits is exact.
func lossy(whole, fraction string, exponent int) bool {
	if exponent <= len(fraction) {
		return false
	}
	return len(fraction) > 1 || len(whole)+exponent > 11
}

// split divides a number without an exponent at its decimal mark, and removes the marks between thousands.
func split(text string) (whole, fraction string, err error) {
	var groups []string
	var between []byte
	for start, i := 0, 0; i <= len(text); i++ {
		if i < len(text) && '0' <= text[i] && text[i] <= '9' {
			continue
		}
		groups = append(groups, text[start:i])
		if i == len(text) {
			break
		}
		between = append(between, text[i])
		start = i + 1
	}
	last := len(between) - 1
	if last < 0 {
		return text, "", nil
	}
	decimal := between[last] != ' ' && (last == 0 || between[last] != between[last-1])
	if last == 0 && decimal && len(groups[1]) == 3 && len(groups[0]) <= 3 && groups[0] != "0" {
		return "", "", fmt.Errorf("can mean %[1]s%[2]s or %[1]s.%[2]s: write the number without a mark between its digits", groups[0], groups[1])
	}
	if decimal {
		fraction, groups, between = groups[last+1], groups[:last+1], between[:last]
	}
	for i, g := range groups {
		short := i > 0 && len(g) != 3 && (len(g) != 2 || i == len(groups)-1) // India groups by two digits above thousands
		if short || len(groups) > 1 && i == 0 && len(g) > 3 || i > 1 && between[i-1] != between[0] {
			return "", "", errors.New("has digits in uneven groups: write the number without marks between its digits")
		}
	}
	return strings.Join(groups, ""), fraction, nil
}
