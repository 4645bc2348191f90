package redis

import (
	"math"
	"reflect"
	"regexp"
	"strconv"
	"strings"

	lua "github.com/yuin/gopher-lua"
	"github.com/yuin/gopher-lua/ast"
)

// The Lua of Redis keeps 14 digits when it turns a number into text, and gopher-lua keeps all.
// The difference would hide that a script rounds a time in microseconds.

// formatNumber returns a number as the Lua of Redis prints it.
func formatNumber(n float64) string {
	text := strconv.FormatFloat(n, 'g', 14, 64)
	if math.IsInf(n, 0) || math.IsNaN(n) {
		return strings.ToLower(strings.TrimPrefix(text, "+"))
	}
	return text
}

// asText turns a number into text, and returns other values as they are.
func asText(v lua.LValue) lua.LValue {
	if n, ok := v.(lua.LNumber); ok {
		return lua.LString(formatNumber(float64(n)))
	}
	return v
}

// operand is the global function that calls asText. No script can hide it, because its name is
// no identifier.
const operand = "(operand)"

// convertConcatenated passes both sides of each ".." in a syntax tree through operand. It uses
// reflection because gopher-lua cannot walk its trees.
func convertConcatenated(node reflect.Value) {
	switch node.Kind() {
	case reflect.Slice:
		for n := range node.Len() {
			convertConcatenated(node.Index(n))
		}
	case reflect.Struct:
		for n := range node.NumField() {
			convertConcatenated(node.Field(n))
		}
	case reflect.Interface:
		convertConcatenated(node.Elem())
	case reflect.Pointer:
		convertConcatenated(node.Elem())
		if e, ok := node.Interface().(*ast.StringConcatOpExpr); ok {
			name := &ast.IdentExpr{ExprBase: e.ExprBase, Value: operand}
			for _, side := range []*ast.Expr{&e.Lhs, &e.Rhs} {
				*side = &ast.FuncCallExpr{ExprBase: e.ExprBase, Func: name, Args: []ast.Expr{*side}, AdjustRet: true}
			}
		}
	}
}

var (
	formatVerb = regexp.MustCompile(`%[^a-zA-Z%]*[a-zA-Z%]`)
	jsonValue  = regexp.MustCompile(`"(?:[^"\\]|\\.)*"|-?\d[\d.eE+-]*`) // a string or a number
)

// formatNumbersAsRedis changes the functions that convert between numbers and text.
func (i *interpreter) formatNumbersAsRedis() {
	i.SetGlobal(operand, i.NewFunction(func(l *lua.LState) int {
		l.Push(asText(l.Get(1)))
		return 1
	}))
	first := func(l *lua.LState) { l.Replace(1, asText(l.CheckAny(1))) }
	i.prepare("_G", "tostring", first)
	for _, name := range strings.Fields("byte find gmatch gsub len lower match rep reverse sub upper") {
		i.prepare("string", name, first)
	}
	i.prepare("string", "format", prepareFormat)
	i.prepare("table", "concat", func(l *lua.LState) {
		texts := l.NewTable()
		l.CheckTable(1).ForEach(func(k, v lua.LValue) { texts.RawSet(k, asText(v)) })
		l.Replace(1, texts)
	})
	i.prepare("_G", "tonumber", func(l *lua.LState) { // gopher-lua cannot read "1e+15"
		if text, ok := l.Get(1).(lua.LString); ok && l.Get(2) == lua.LNil {
			if n, err := strconv.ParseFloat(string(text), 64); err == nil {
				l.Replace(1, lua.LNumber(n))
			}
		}
	})
	i.wrap("cjson", "encode", func(l *lua.LState, encode lua.LGFunction) int {
		results := encode(l)
		if results == 1 { // the second is an error
			l.Replace(-1, lua.LString(jsonValue.ReplaceAllStringFunc(l.ToString(-1), func(value string) string {
				if n, err := strconv.ParseFloat(value, 64); err == nil {
					return formatNumber(n)
				}
				return value
			})))
		}
		return results
	})
}

// prepareFormat changes the arguments of string.format, so that Go's verbs print what C's do.
func prepareFormat(l *lua.LState) {
	arg := 1
	l.Replace(1, lua.LString(formatVerb.ReplaceAllStringFunc(l.CheckString(1), func(verb string) string {
		flags, letter := verb[:len(verb)-1], verb[len(verb)-1:]
		if letter != "%" {
			arg++
		}
		switch {
		case strings.Contains("sq", letter):
			l.Replace(arg, asText(l.CheckAny(arg)))
		case strings.Contains("gG", letter) && !strings.Contains(flags, "."):
			return flags + ".6" + letter
		}
		return verb
	})))
}

// prepare lets change edit the arguments before each call of a library's function.
func (i *interpreter) prepare(library, name string, change func(*lua.LState)) {
	i.wrap(library, name, func(l *lua.LState, original lua.LGFunction) int {
		change(l)
		return original(l)
	})
}

// wrap replaces the code of a library's function.
func (i *interpreter) wrap(library, name string, wrapper func(l *lua.LState, original lua.LGFunction) int) {
	f := i.GetField(i.GetGlobal(library), name).(*lua.LFunction)
	original := f.GFunction
	f.GFunction = func(l *lua.LState) int { return wrapper(l, original) }
}
