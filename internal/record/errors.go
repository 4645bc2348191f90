package record

// ServerError is the fault that lets a server answer one request with a transient error.
const ServerError = "error"

// OvercameEvent is an event of the process "harness", whose value is the name of a client. Within the operation that
// the last ServerError hit, the client repeated the request. The repetition and all later requests of that
// operation got an answer without an error.
const OvercameEvent = "overcame"

// GaveUpEvent is an event of the process "harness", whose value is the name of a client. A ServerError has hit
// a request in the client's background, and the client has not sent that request again for more than a lease.
const GaveUpEvent = "gave-up"
