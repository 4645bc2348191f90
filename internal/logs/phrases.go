package logs

import (
	"bufio"
	"bytes"
	"embed"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"sync"

	"github.com/lockcheck/lockcheck/internal/logs/stream"
)

//go:embed phrases/*.txt
var phraseFiles embed.FS

// Software lists the programs whose phrases are built in.
var Software = []string{"client-go", "curator", "patroni", "shedlock", "vault"}

// NoPhrases is the name with which AddPhrases turns off the built-in phrases.
const NoPhrases = "none"

var builtIn = sync.OnceValue(func() (all Words) {
	for _, name := range Software {
		text, err := phraseFiles.ReadFile("phrases/" + name + ".txt")
		if err == nil {
			err = all.read(text, &source{name: name, builtIn: true})
		}
		if err != nil {
			panic(err)
		}
	}
	return all
})

// source is a file of rules.
type source struct {
	name    string
	builtIn bool
}

// AddPhrases adds the rules of a file, one on each line. If name is in Software or is NoPhrases, it
// limits the built-in phrases to those that were named.
func (o *Options) AddPhrases(name string) error {
	if lower := strings.ToLower(name); lower == NoPhrases || slices.Contains(Software, lower) {
		o.software = append(o.software, lower)
		return nil
	}
	text, err := os.ReadFile(name)
	if err != nil {
		return fmt.Errorf("want a file, or one of %s, %s: %w", strings.Join(Software, ", "), NoPhrases, err)
	}
	return o.Words.read(text, &source{name: name})
}

func (w *Words) read(text []byte, from *source) error {
	in, err := stream.Decode(bufio.NewReader(bytes.NewReader(text)))
	if err == nil {
		text, err = io.ReadAll(in)
	}
	if err != nil {
		return fmt.Errorf("%s: %w", from.name, err)
	}
	for i, line := range strings.Split(string(toUTF8(text)), "\n") {
		if line = strings.TrimSpace(line); line == "" || line[0] == '#' {
			continue
		}
		if err := w.Map(line); err != nil {
			return fmt.Errorf("%s:%d: %w", from.name, i+1, err)
		}
		(*w)[len(*w)-1].source = from
	}
	return nil
}

// chosenPhrases returns the built-in rules that apply.
func (o *Options) chosenPhrases() Words {
	return slices.DeleteFunc(slices.Clone(builtIn()), func(r rule) bool {
		return o.software != nil && !slices.Contains(o.software, r.source.name)
	})
}
