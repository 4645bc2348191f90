package redis

import (
	"crypto/sha1"
	"encoding/hex"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/alicebob/miniredis/v2/gopher-json"
	redis "github.com/alicebob/miniredis/v2/server"
	lua "github.com/yuin/gopher-lua"
	"github.com/yuin/gopher-lua/parse"
)

// interpreter runs Lua scripts. Miniredis has one too, but prepares a new Lua state for each
// script. That takes longer than everything else in a run.
type interpreter struct {
	*lua.LState
	server   *server     // server that runs the current script
	readOnly bool        // the current script may not write
	globals  *lua.LTable // metatable of the environments of scripts
}

// interpreters contains the idle interpreters.
var interpreters = sync.Pool{New: func() any { return newInterpreter() }}

func newInterpreter() *interpreter {
	i := &interpreter{LState: lua.NewState(lua.Options{SkipOpenLibs: true})}
	for name, open := range map[string]lua.LGFunction{
		lua.BaseLibName: lua.OpenBase, lua.TabLibName: lua.OpenTable, lua.StringLibName: lua.OpenString, lua.MathLibName: lua.OpenMath,
	} {
		i.Push(i.NewFunction(open))
		i.Push(lua.LString(name))
		i.Call(1, 0)
	}
	i.Push(i.NewFunction(json.Loader))
	i.Call(0, 1)
	cjson := i.CheckTable(-1)
	i.Pop(1)
	i.SetGlobal("cjson", cjson)
	ignore := func(*lua.LState) int { return 0 }
	api := i.SetFuncs(i.NewTable(), map[string]lua.LGFunction{
		"call":         func(*lua.LState) int { return i.command(true) },
		"pcall":        func(*lua.LState) int { return i.command(false) },
		"error_reply":  func(l *lua.LState) int { return i.give(errors.New(l.CheckString(1))) },
		"status_reply": func(l *lua.LState) int { return i.give(redis.Simple(l.CheckString(1))) },
		"sha1hex":      func(l *lua.LState) int { return i.give(digest(lua.LVAsString(asText(l.CheckAny(1))))) },
		"log":          ignore, "replicate_commands": ignore,
	})
	for level, name := range []string{"LOG_DEBUG", "LOG_VERBOSE", "LOG_NOTICE", "LOG_WARNING"} {
		api.RawSetString(name, lua.LNumber(level))
	}
	i.SetGlobal("redis", api)
	i.formatNumbersAsRedis()
	i.onMissing(api, "redis.", ignore)
	i.onMissing(cjson, "cjson.", ignore)
	i.onMissing(i.G.Global, "", refuse("access nonexistent"))
	i.globals = i.NewTable()
	i.globals.RawSetString("__index", i.G.Global)
	i.globals.RawSetString("__newindex", i.NewFunction(refuse("create")))
	return i
}

// refuse returns a function that ends a script because of a global variable.
func refuse(attempt string) lua.LGFunction {
	return func(l *lua.LState) int {
		l.RaiseError("Script attempted to %s global variable '%s'", attempt, l.CheckString(2))
		return 0
	}
}

// onMissing calls f when a script reads a field that the table does not have, unless the real
// Redis has it. Scripts write prefix before the names of the fields.
func (i *interpreter) onMissing(table *lua.LTable, prefix string, f lua.LGFunction) {
	table.Metatable = i.SetFuncs(i.NewTable(), map[string]lua.LGFunction{"__index": func(l *lua.LState) int {
		if name := prefix + l.Get(2).String(); slices.Contains(lackingInLua, name) {
			l.Error(i.value(lack("Lua's "+name)), 0)
		}
		return f(l)
	}})
}

func digest(script string) string {
	sum := sha1.Sum([]byte(script))
	return hex.EncodeToString(sum[:])
}

// command implements redis.call and redis.pcall. If raise is true, an error ends the script.
func (i *interpreter) command(raise bool) int {
	command := make([]string, i.GetTop())
	for n := range command {
		command[n] = i.CheckString(n + 1)
	}
	if len(command) == 0 {
		i.RaiseError("redis.call needs a command")
	}
	answer, err := i.run(command)
	if err != nil {
		if raise {
			i.Error(i.value(err), 0)
		}
		answer = err
	}
	return i.give(answer)
}

// run executes a command of the current script.
func (i *interpreter) run(command []string) (any, error) {
	// Redis counts the last two as writes here, because replicas may get them.
	if name := strings.ToUpper(command[0]); i.readOnly && (i.server.writes(name) || name == "PUBLISH" || name == "PFCOUNT") {
		return nil, errReadOnly
	}
	return i.server.run(command)
}

var errReadOnly = errors.New("ERR Write commands are not allowed from read-only scripts")

// give returns an answer of the server to the script.
func (i *interpreter) give(answer any) int {
	i.Push(i.value(answer))
	return 1
}

// value converts an answer of the server to Lua.
func (i *interpreter) value(answer any) lua.LValue {
	switch a := answer.(type) {
	case int:
		return lua.LNumber(a)
	case string:
		return lua.LString(a)
	case redis.Simple:
		t := i.CreateTable(0, 1)
		t.RawSetString("ok", lua.LString(a))
		return t
	case error:
		t := i.CreateTable(0, 1)
		t.RawSetString("err", lua.LString(a.Error()))
		return t
	case []any:
		t := i.CreateTable(len(a), 0)
		for _, part := range a {
			t.Append(i.value(part))
		}
		return t
	}
	return lua.LFalse
}

// reply sends the result of a script to the client.
func reply(c *redis.Peer, result lua.LValue) {
	switch v := result.(type) {
	case lua.LNumber:
		c.WriteInt(int(v))
	case lua.LString:
		c.WriteBulk(string(v))
	case *lua.LTable:
		if text := v.RawGetString("err"); text != lua.LNil {
			c.WriteError(text.String())
			return
		}
		if text := v.RawGetString("ok"); text != lua.LNil {
			c.WriteInline(text.String())
			return
		}
		c.WriteLen(v.Len())
		for n := range v.Len() {
			reply(c, v.RawGetInt(n+1))
		}
	default:
		if result == lua.LTrue {
			c.WriteInt(1)
			return
		}
		c.WriteNull()
	}
}

// compiled contains the compiled scripts, by their source text.
var compiled sync.Map

// compile returns the compiled script, or the error for the client.
func compile(script string) (*lua.FunctionProto, error) {
	if p, ok := compiled.Load(script); ok {
		return p.(*lua.FunctionProto), nil
	}
	if strings.HasPrefix(script, "#!") {
		return nil, lack("scripts that begin with #!")
	}
	var p *lua.FunctionProto
	chunk, err := parse.Parse(strings.NewReader(script), "user_script")
	if err == nil {
		convertConcatenated(reflect.ValueOf(chunk))
		p, err = lua.Compile(chunk, "user_script")
	}
	if err != nil {
		return nil, fmt.Errorf("ERR Error compiling script (new function): %w", err)
	}
	compiled.Store(script, p)
	return p, nil
}

// manage executes SCRIPT. The caller must hold mu.
func (s *server) manage(c *redis.Peer, args []string) {
	switch what := strings.ToUpper(strings.Join(args[:min(1, len(args))], "")); {
	case what == "LOAD" && len(args) == 2:
		if _, err := compile(args[1]); err != nil {
			c.WriteError(err.Error())
			return
		}
		s.scripts[digest(args[1])] = args[1]
		c.WriteBulk(digest(args[1]))
	case what == "EXISTS":
		c.WriteLen(len(args) - 1)
		for _, d := range args[1:] {
			known := 0
			if _, ok := s.scripts[strings.ToLower(d)]; ok {
				known = 1
			}
			c.WriteInt(known)
		}
	case what == "FLUSH":
		clear(s.scripts)
		c.WriteOK()
	case what == "DEBUG" || what == "KILL":
		c.WriteError(lack("the command SCRIPT " + what).Error())
	default:
		c.WriteError("ERR unknown subcommand or wrong number of arguments. Try SCRIPT HELP.")
	}
}

// evaluate executes EVAL, EVALSHA and their read-only forms. The caller must hold mu.
func (s *server) evaluate(c *redis.Peer, command string, args []string) {
	if len(args) < 2 {
		c.WriteError(fmt.Sprintf("ERR wrong number of arguments for '%s' command", strings.ToLower(command)))
		return
	}
	script := args[0]
	if strings.HasPrefix(command, "EVALSHA") {
		known, ok := s.scripts[strings.ToLower(script)]
		if !ok {
			c.WriteError("NOSCRIPT No matching script. Please use EVAL.")
			return
		}
		script = known
	}
	keys, err := strconv.Atoi(args[1])
	if args = args[2:]; err != nil || keys < 0 || keys > len(args) {
		c.WriteError("ERR value is not an integer or out of range, or more keys than arguments")
		return
	}
	p, err := compile(script)
	if err != nil {
		c.WriteError(err.Error())
		return
	}
	s.scripts[digest(script)] = script
	i := interpreters.Get().(*interpreter)
	defer interpreters.Put(i)
	i.server, i.readOnly = s, strings.HasSuffix(command, "_RO")
	f := i.NewFunctionFromProto(p)
	f.Env = i.environment(args[:keys], args[keys:])
	if err := i.CallByParam(lua.P{Fn: f, NRet: 1, Protect: true}); err != nil {
		failed, _ := errors.AsType[*lua.ApiError](err)
		if command, ok := failed.Object.(*lua.LTable); ok {
			reply(c, command)
			return
		}
		c.WriteError("ERR " + failed.Object.String())
		return
	}
	reply(c, i.Get(-1))
	i.Pop(1)
}

// environment returns the global variables of a script, which cannot create more.
func (i *interpreter) environment(keys, args []string) *lua.LTable {
	env := i.CreateTable(0, 2)
	for name, values := range map[string][]string{"KEYS": keys, "ARGV": args} {
		t := i.CreateTable(len(values), 0)
		for _, v := range values {
			t.Append(lua.LString(v))
		}
		env.RawSetString(name, t)
	}
	env.Metatable = i.globals
	return env
}
