package libraries

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/lockcheck/lockcheck/internal/library"
)

// Choose returns the named locks at their pinned versions, or all locks if there is no name.
func Choose(names []string) (locks []library.Lock, err error) {
	if len(names) == 0 {
		return library.All(), nil
	}
	for _, name := range names {
		l, err := library.Find(name)
		if err != nil {
			return nil, err
		}
		if l.Name != name {
			return nil, fmt.Errorf("the results are those of pinned versions: write %s in place of %s", l.Name, name)
		}
		locks = append(locks, l)
	}
	return locks, nil
}

// Slice returns the part of a list that a text such as 3/8 names. The items are dealt in turn,
// so that the locks of a slow library go into different slices.
func Slice[T any](all []T, text string) (part []T, err error) {
	before, after, _ := strings.Cut(text, "/")
	number, _ := strconv.Atoi(before) // 0 if it is no number
	count, _ := strconv.Atoi(after)
	if number < 1 || number > count {
		return nil, fmt.Errorf("%q is no slice: write 3/8 for the third of eight", text)
	}
	for i, item := range all {
		if i%count == number-1 {
			part = append(part, item)
		}
	}
	return part, nil
}
