package starter

import (
	"bytes"
	"embed"
	"text/template"
)

//go:embed builds
var builds embed.FS

// buildScript fills a template of the folder builds. The values must be quoted for a shell.
func buildScript(name string, values any) []byte {
	var text bytes.Buffer
	script := template.Must(template.ParseFS(builds, "builds/"+name))
	if err := script.Execute(&text, values); err != nil {
		panic(err) // the templates are part of the program
	}
	return text.Bytes()
}
