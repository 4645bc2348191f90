package servicelog

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"math/big"
	"reflect"
	"regexp"
	"strings"
)

// unmarshal is like json.Unmarshal, but it also takes 12.0, 1.2e1 and "12" for the integer 12.
// Tools that rewrite a history may change the notation of its numbers.
func unmarshal(text []byte, into any) error {
	var mismatch *json.UnmarshalTypeError
	if err := json.Unmarshal(text, into); !errors.As(err, &mismatch) {
		return err
	}
	var tree any
	decoder := json.NewDecoder(bytes.NewReader(text))
	decoder.UseNumber()
	if err := decoder.Decode(&tree); err != nil {
		return err
	}
	plain, err := json.Marshal(plainIntegers(tree, reflect.TypeOf(into)))
	if err != nil {
		return err
	}
	reflect.ValueOf(into).Elem().SetZero()
	if err = json.Unmarshal(plain, into); errors.As(err, &mismatch) {
		return fmt.Errorf("%q has an unexpected %s", cmp.Or(mismatch.Field, "value"), mismatch.Value)
	}
	return err
}

// decimal matches a number whose digits and exponent are few enough to compute with.
var decimal = regexp.MustCompile(`^-?\d{1,100}(\.\d{1,100})?([eE][+-]?\d{1,3})?$`)

// plainIntegers rewrites the whole numbers in a tree of JSON as digits, wherever t has an integer. Texts stay as they are.
func plainIntegers(tree any, t reflect.Type) any {
	if t.Kind() == reflect.Pointer {
		t = t.Elem()
	}
	switch node := tree.(type) {
	case []any:
		if t.Kind() == reflect.Slice || t.Kind() == reflect.Array {
			for i := range node {
				node[i] = plainIntegers(node[i], t.Elem())
			}
		}
	case map[string]any:
		for name := range node {
			if member := typeOfMember(t, name); member != nil {
				node[name] = plainIntegers(node[name], member)
			}
		}
	case string, json.Number:
		isInteger := reflect.Int <= t.Kind() && t.Kind() <= reflect.Uint64
		if text := fmt.Sprint(node); isInteger && decimal.MatchString(text) {
			if exact, ok := new(big.Rat).SetString(text); ok && exact.IsInt() {
				return json.Number(exact.RatString())
			}
		}
	}
	return tree
}

// typeOfMember returns the type that a map or a struct has for a member of a JSON object, or nil.
func typeOfMember(t reflect.Type, name string) reflect.Type {
	switch t.Kind() {
	case reflect.Map:
		return t.Elem()
	case reflect.Struct:
		for _, field := range reflect.VisibleFields(t) {
			tag, _, _ := strings.Cut(field.Tag.Get("json"), ",")
			isFlattened := field.Anonymous && tag == ""
			if !isFlattened && strings.EqualFold(cmp.Or(tag, field.Name), name) {
				return field.Type
			}
		}
	}
	return nil
}
