package record

// Ending is the value of the event with which the harness notes that a client has ended.
type Ending struct {
	On string `json:"on"`
	// Uncaught says whose exception has ended the process. It is "" unless the runtime has reported one.
	Uncaught Thrower `json:"uncaught,omitempty"`
}

// Thrower names the code that an uncaught exception comes from.
type Thrower string

// Throwers.
const (
	ByLibrary Thrower = "library"
	ByPanic   Thrower = "panic" // of a library in Go, which no caller has to catch
	ByAdapter Thrower = "adapter"
)
