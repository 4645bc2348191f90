package scan

import "strings"

// Vocabulary is an allow-list of words in upper case.
type Vocabulary map[string]string

// Words returns the vocabulary of a list that white space separates.
func Words(list string) Vocabulary {
	v := Vocabulary{}
	for w := range strings.FieldsSeq(list) {
		v[w] = w
	}
	return v
}

// Table expands a map whose keys are lists of words into one entry for each word.
func Table[T any](groups map[string]T) map[string]T {
	table := map[string]T{}
	for group, value := range groups {
		for word := range strings.FieldsSeq(group) {
			table[word] = value
		}
	}
	return table
}

// Find returns word in upper case if it is listed, or else "".
func (v Vocabulary) Find(word []byte) string { return LookUp(v, word) }

// LookUp returns the entry for word in upper case.
func LookUp[T any](table map[string]T, word []byte) T {
	var upper [32]byte
	n := copy(upper[:], word)
	for i, c := range upper[:n] {
		if IsLetter(c) {
			upper[i] &^= 0x20
		}
	}
	return table[string(upper[:n])]
}
