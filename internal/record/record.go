// Package record defines what a run writes into its history beside the operations of clients, and
// reads it back.
package record

// Stories is the name that runs of generated stories have in place of a scenario's.
const Stories = "stories"
