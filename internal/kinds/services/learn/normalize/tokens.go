package normalize

import (
	"slices"

	"github.com/lockcheck/lockcheck/internal/record/servicelog"
)

// LearnTokens finds the columns that contain fencing tokens. calls belong to one request, and s is the state after n such
// requests. A request draws a token by raising a number. The request must also take a lock with that same call,
// or make a later write depend on the number:
//
//	UPDATE accounts SET fence = fence + 1 WHERE id = 1 RETURNING fence
//	UPDATE accounts SET balance = $1 WHERE id = 1 AND fence = $2
func (f *Filter) LearnTokens(calls servicelog.Calls, s State, n int) {
	drawn := map[string]bool{}
	for _, c := range s.Changes {
		for name := range valuesOf(c) {
			risesPerRequest := rise(c, name) == n && !isKey(c, name) && f.does(c, name, moves)
			if !risesPerRequest {
				continue
			}
			if movesWithLock(calls, c.Table, name) || f.does(c, name, checks) {
				f.tokens[columnOf(c, name)] = true
				drawn[c.New[name]] = true
			}
		}
	}
	// The protected row stores the latest token too, so that it can refuse older tokens.
	for _, c := range s.Changes {
		for name, value := range valuesOf(c) {
			storesToken := drawn[value] && isUpdate(c) && !isKey(c, name)
			if storesToken && f.does(c, name, tests) && !f.does(c, name, moves) {
				f.tokens[columnOf(c, name)] = true
			}
		}
	}
}

// movesWithLock reports whether one of calls both moves the named column of table and takes a lock that outlasts the commit.
func movesWithLock(calls servicelog.Calls, table, name string) bool {
	return slices.ContainsFunc(calls.With(servicelog.Locks), func(lock *servicelog.Call) bool {
		return !lock.UntilCommit && slices.Contains(lock.Moved, name) && slices.Contains(lock.Written, asCalled(table, "").table)
	})
}
