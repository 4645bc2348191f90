package race

// This file has the words for each flaw. "request" becomes "run" or "worker" where that fits.

// Repairs that several flaws share.
const (
	guardWrite     = "Make the write conditional on what was read, or lock in the transaction that writes (`SELECT … FOR UPDATE`)."
	lockInDatabase = "Lock in the transaction that writes (`SELECT … FOR UPDATE`, an advisory lock), or let a unique index refuse the second request."
	lockParent     = "Before the check, lock a row that all these requests need, such as the parent of the new row (`SELECT … FOR UPDATE`), in the transaction that inserts. " +
		"A condition in the INSERT is not enough, and a unique index stops only equal rows."
	fence      = "Let the data refuse a late write. {protect}"
	giveExpiry = "Give the lock an expiry in the command that takes it, and release it after errors too. If it has a lease that lockcheck cannot read, state that with --ttl."
	sendKey    = "No lock and no fencing token protects an outside call. Send an idempotency key that is the same for each attempt at this work, such as the id of the order."
	idempotent = "Make the effect idempotent: give it a unique key from the id of the item, or commit it in one transaction with the record that the item is done."
	lockFirst  = "Take a lock that needs no table, such as an advisory lock, before the first look at the schema or the data."
	recordTick = "Record each tick under its scheduled time, with a unique index, in the transaction that has its effect."
	readLater  = "Take the lock before the transaction begins, or use READ COMMITTED."
	deliberate = "If a failure is a deliberate refusal, give its response the header Retry-After, or name it with --refused."
	noEvidence = "The calls do not show the cause"
)

// unknown and its variants name no cause.
var (
	unknown           = &flaw{repair: noEvidence + ". Check that all requests take one lock before their first read, and keep it until their last write is committed."}
	unknownError      = &flaw{repair: noEvidence + ": see copy-{own}.log."}
	unknownAfterFault = &flaw{repair: noEvidence + ". Check that the work is committed at once, or that each of its steps is safe to repeat."}
	unknownStuck      = &flaw{repair: noEvidence + ". Check that every path out of a request releases its locks and ends its transaction."}
)

// Flaws that a window shows, with the locks that cover it.
var (
	noLock       = &flaw{name: "No lock", text: "nothing keeps {other} out between {own}'s {first} and its {second}.", repair: "{protect}"}
	noLockInside = &flaw{name: "No lock", text: "{own} sends {first} and {second} in one transaction, but that does not keep {other} out between them.", repair: "{protect}"}
	noSharedLock = &flaw{name: "No shared lock", text: "one replica handles these requests one at a time, but nothing keeps the other replica out before {second}.", repair: "{protect}"}
	lockedLate   = &flaw{name: "Read before the lock", text: "{own} sent {first} before it had the lock from {lock}, and relied on the result after {other} had changed the data.",
		repair: "Take the lock first: send {first} again after {lock}, and check that result."}
	unlockedEarly = &flaw{name: "Write after the lock", text: "{own}'s lock from {lock} ends with {first}, so {other} gets in before {second}.",
		repair: "Keep the lock until {second} has taken effect."}
	releasedBetween = &flaw{name: unlockedEarly.name, text: "{own} releases {held} after {first}, so {other} gets in before {second}.",
		repair: unlockedEarly.repair, ownEdges: true}
	lateRead = &flaw{name: "Late read", text: "{own} sent {second} after its lock from {lock} had ended, so its response shows what {other} had changed by then. The data is right.",
		repair: "If the response must show the result of its own request, send {second} under the lock, or use what the write returns.", ownEdges: true}
	releasedUnused = &flaw{name: "Release before the work", text: "{own} took {held} and released it again before {first}, so {other} gets in before {second}.",
		repair: "Keep the lock until {second} has taken effect. In asynchronous code, wait for the work before the release: look for a missing `await`."}
	lockOutsideTransaction = &flaw{name: "Lock outside a transaction", text: "{lock} locks only until its transaction ends, and {own} had begun none on that connection.",
		repair: "Begin a transaction before {lock}, and send {first} and {second} on its connection."}
	oldSnapshot = &flaw{name: "Snapshot older than the lock", text: "{own}'s transaction took its snapshot at {first}, before {other} committed. So {second} saw old data under the lock.",
		repair: readLater, ownEdges: true}
	lockNotAtomic = &flaw{name: "Lock not atomic", text: "{lock} succeeded for both requests, because it does not check that the lock is free.",
		repair: "Check and take the lock in one command, such as `SET … NX` or a conditional `UPDATE`, and look at its result."}
	sharedLock    = &flaw{name: "Shared lock", text: "{lock} lets several holders in.", repair: "Take an exclusive lock."}
	missingRow    = &flaw{name: "Lock on a missing row", text: "{lock} found no row, so it locked nothing.", repair: "{protect}"}
	differentKeys = &flaw{name: "Different keys", text: "{own} locked with {lock}, and {other} took another lock with {rival}, so neither waited.",
		repair: "Build the key only from what {first} reads, in one spelling, and use it in every request that changes that data."}
	oneSidedLock = &flaw{name: "Request without the lock", text: "{other} had {held}, but {own} sent {write} without that lock.",
		repair: "Take the same lock in the request that sends {write}, before its first read."}
	oneSidedRowLock = &flaw{name: oneSidedLock.name, text: "{other} had {held}, but {own} sent {first} and {second} without that lock.", repair: "{protect}"}
	resultIgnored   = &flaw{name: "Result ignored", text: "{own}'s {second} changed no row, because {other} had been quicker, and {own} went on as if it had.",
		repair: "Go on only if {second} has changed a row, and otherwise refuse the request."}
	refusalNotHandled = &flaw{name: "Refusal not handled", text: "{own}'s {second} changed no row, because {other} had been quicker, and {own} failed on that.",
		repair: "If {second} changes no row, give way as after a check that has failed."}
	writeOutsideLock  = &flaw{name: "Write before the lock", text: "{own} sent {first} before it asked for the lock, while {other} held that lock.", repair: "Take the lock before {first}."}
	insideStatement   = &flaw{name: "Race inside a statement", text: "{first} checks and writes, but it does not see a write that is not committed yet.", repair: lockInDatabase}
	claimNotExclusive = &flaw{name: "Claim not exclusive", text: "A and B both got the item from {first}, and nothing stopped the second.",
		repair: "Claim the item in one statement that checks its state, such as `UPDATE … WHERE state = 'new'` or `SELECT … FOR UPDATE SKIP LOCKED` in the transaction that marks it, and work only if that succeeds."}
	sharedByItems  = &flaw{name: "Data shared by items", text: "the claim covers only an item. Between {own}'s {first} and its {second}, {other} changed the same data for another item.", repair: "{protect}"}
	tickNotClaimed = &flaw{name: "Tick not claimed", text: "A and B both found the tick due with {first}, before either had recorded it.", repair: recordTick}
)

// Flaws that the calls show without a window.
var (
	stateInProcess = &flaw{name: "State in each process", text: "a replica remembers its own requests, but not those of the other. Two replicas go wrong even without overlap.",
		repair: "Keep that state in the database or in Redis, and check it in the statement or the transaction that writes.", ownEdges: true}
	stateWithinCopy = &flaw{name: "State shared within a copy", text: "two requests in one process disturbed each other, and the same overlap on two replicas did no harm.",
		repair: "Look for a variable, a client or a transaction that all requests share, and give each request its own."}
	lockWithinCopy = &flaw{name: "Lock shared within a copy", text: "{lock} did not keep apart two requests of one process.",
		repair: "Give each request its own connection, lock object and owner id. A lock of a session or an owner lets that session or owner in again."}
	successWithoutWork = &flaw{name: "Success without the work", text: "{own} was refused the lock by {first}, and answered with success.",
		repair: "Wait for the lock, or answer with 409. If the body says that the request was refused, name its text with --refused.", ownEdges: true}
	writeBeforeLock = &flaw{name: "Write before the lock", text: "{own} was refused the lock, but its {first} stays.", repair: "Take the lock before {first}, or undo that write.", ownEdges: true}
	foreignRelease  = &flaw{name: "Release of another's lock", text: "{own} was refused the lock, and then freed it with {second} while {other} held it.",
		repair: "Release only a lock that this request got, and let the server compare the owner.", ownEdges: true}
	refusalIgnored = &flaw{name: "Refusal ignored", text: "{own} did not get the lock from {first}, and went on with {second} while {other} was at work.",
		repair: "End the request if the lock is refused or the wait times out. Take over a lock or a record in progress only after its lease has ended.", ownEdges: true}
	writeAfterRefusal = &flaw{name: "Write after a refusal", text: "{own} did not get the lock from {first}, and then sent {second}. No serial run is refused the lock.",
		repair: "Write nothing after the refusal.", ownEdges: true}
	writeBeforeError = &flaw{name: "Write before an error", text: "the server rejected {own}'s {second}, but its earlier {first} stays.",
		repair: "Send {first} and {second} in one transaction, and roll it back after that error.", ownEdges: true}
	commitIgnored = &flaw{name: "Success after a rejected commit", text: "the server refused {own}'s {second}, so its {first} is gone, but {own} answered with success.",
		repair: "Answer only when the commit has succeeded: wait for its result, and retry the whole transaction or fail if the server rejects it.", ownEdges: true}
	timerInEachCopy = &flaw{name: "Timer in each copy", text: "A and B both sent {first}, and nothing kept the second from the tick.", repair: recordTick}
	lockForgetsTick = &flaw{name: "Lock forgets the tick", text: "{lock} keeps two replicas apart, but the later one gets it when it is free again, and repeats the tick.", repair: recordTick, ownEdges: true}
	pooledSession   = &flaw{name: "Session lock behind a pooler", text: "{lock} belongs to a session of the server, which PgBouncer lends to another client after each transaction. " +
		"That client has the lock too, and an unlock may go to another session.",
		repair: "Take `pg_advisory_xact_lock` in the transaction that writes, or use a connection that is not pooled by transaction.", ownEdges: true}
	callWithoutKey = &flaw{name: "Outside call without an idempotency key", text: "both requests sent {outside}.", repair: sendKey}
	workWithoutKey = &flaw{name: callWithoutKey.name, text: "both replicas did the queued work, and sent {outside}.", repair: sendKey}
	callWithNewKey = &flaw{name: "Outside call with a new idempotency key each time", text: callWithoutKey.text, repair: sendKey}
)

// Flaws that end in an error.
var (
	deadlockInServer = &flaw{name: "Deadlock", text: "each transaction waited for a lock of the other, so the server ended {own}'s {second}.",
		repair: "Lock the rows in one order everywhere, such as by id, before the first write."}
	uniqueViolation = &flaw{name: "Error not handled", text: "a unique index protected the data by rejecting {own}'s {second}, and {own} failed on that.",
		repair: "Catch that error of {second}, and go on as after a check that has found the row."}
	serializationFailure = &flaw{name: "No retry", text: "the server protected the data by rejecting {own}'s {second}, and {own} failed on that.", repair: "Retry the whole transaction after this error."}
	otherRejection       = &flaw{name: "Error not handled", text: serializationFailure.text, repair: "Catch the error, and retry or refuse the request."}
	unfinishedWorkSeen   = &flaw{name: "Unfinished work seen", text: "{own} failed although no server gave it an error, while {other} was halfway.",
		repair: "Take one lock before the first read. If this failure is how the job gives way, name its text with --refused."}
	rejectedWithoutLock = &flaw{name: "Work without the lock", text: "{own} sent {second} before it had any lock, and the server rejected that because {other} had been quicker.", repair: lockFirst}
	rejectedSnapshot    = &flaw{name: "Snapshot older than the lock", text: "{own}'s transaction took its snapshot before {other} had committed, so the server refused {second}.", repair: readLater, ownEdges: true}
)

// Flaws that a fault shows.
var (
	writeRetried = &flaw{name: "Retry of a write", text: "{own} got no response to {first} and sent it again, but the server carried out both.",
		repair: "Make the write idempotent, for example with an id for each request, or turn off the automatic retries of the client library.", ownEdges: true}
	callRetried       = &flaw{name: writeRetried.name, text: writeRetried.text, repair: sendKey, ownEdges: true}
	retryWithoutKey   = &flaw{name: callWithoutKey.name, text: "{mishap} after {outside} had taken effect, and the retry sent it again.", repair: sendKey}
	retryWithNewKey   = &flaw{name: callWithNewKey.name, text: retryWithoutKey.text, repair: sendKey}
	conflictAsFailure = &flaw{name: "Call in progress taken for a failure", text: "{own} got 409 for {first}, and went on with {second}. But the first call with that key took effect.",
		repair: "After a 409, send the call again later with the same key, or fail and leave the work open for a retry.", ownEdges: true}
	severalSteps = &flaw{name: "Work in several steps", text: "{mishap} after {first}, and the next attempt did not go on from there.",
		repair: "Commit the work in one transaction, or make each step safe to repeat. If a timer finishes such work later, state its delay with --ttl."}
	shortLease        = &flaw{name: "Lease shorter than the work", text: "the lock lasts {lease}, but one request alone takes {took}.", repair: "Take a longer lease, or renew it."}
	noFencing         = &flaw{name: "No fencing", text: "{own}'s lease ended, and {other} took the lock. Nothing stopped {own}'s {second}.", repair: fence}
	tokenOnlyOnWrites = &flaw{name: "Token only on writes", text: "after a lease had ended, {own} read with {first}, and then {other}'s write took effect. The token in {second} did not notice that.",
		repair: "Store the token in the row before you read it, and write only if the row still has that token.", ownEdges: true}
	collision              = &flaw{name: insideStatement.name, text: "a lease ended, and both replicas sent {first}. Its check does not see a write that is not committed yet.", repair: lockParent, ownEdges: true}
	lockLostWithConnection = &flaw{name: "Lock lost with its connection", text: "{own}'s lock from {lock} ended, and it went on with {second} on another connection.",
		repair: "Lock, read and write on one connection, in one transaction, and do not reconnect within a request."}
	releaseOnShutdown = &flaw{name: "Release on shutdown", text: "after SIGTERM, {own} gave up its lock while {second} was under way.",
		repair: "On SIGTERM, let the requests in progress finish. Only then release locks and close connections."}
	dataLost = &flaw{name: "Data lost with the server", text: "{mishap}, and came back without writes that it had confirmed.",
		repair: "Keep this data on a server that confirms a write only when it is on disk and on a replica."}
	lockLostInRestart  = &flaw{name: "Lock lost in a restart", text: "the server came back without A's lock from {lock}, and granted it again. Nothing stopped A's {second}.", repair: fence}
	lockLostInFailover = &flaw{name: "Lock lost in a failover", text: "the promoted replica did not have A's lock from {lock}, and granted it again. Nothing stopped A's {second}.", repair: fence}
	tokenLost          = &flaw{name: "Token lost with the server", text: "{mishap}, and forgot A's lock and {first}. So both had the same token, and nothing stopped A's {second}.",
		repair: "Count the tokens in the database that has the data.", ownEdges: true}
	handlerRepeated = &flaw{name: "Handler not idempotent", text: "{mishap}, the item was delivered again, and {first} took effect both times.", repair: idempotent}
	handlerCalls    = &flaw{name: handlerRepeated.name, text: handlerRepeated.text, repair: sendKey}
	tickRepeated    = &flaw{name: "Tick not idempotent", text: "{mishap}, the tick ran again, and {first} took effect both times.", repair: recordTick}
	tickCalls       = &flaw{name: tickRepeated.name, text: tickRepeated.text, repair: sendKey}
)

// Flaws that leave a program stuck.
var (
	lockWithoutEnd  = &flaw{name: "Lock without an end", text: "{own} did not release the lock from {first}, and nothing else ends it.", repair: giveExpiry, ownEdges: true}
	lockOfDeadCopy  = &flaw{name: lockWithoutEnd.name, text: "{mishap}, and nothing ends its lock from {first}.", repair: giveExpiry, ownEdges: true}
	leadWithoutEnd  = &flaw{name: lockWithoutEnd.name, text: "{mishap}, and no replica got the lead or the next tick.", repair: giveExpiry}
	lockKeptByChild = &flaw{name: "Lock kept by a child", text: "A's main process was killed, but a child still has the connection with {first}.",
		repair: "Make child processes die with their parent, or run the job where all its processes end together, as in a container or a systemd unit.", ownEdges: true}
	lockNotReleased = &flaw{name: "Lock not released", text: "{own} never freed the lock from {first}.", repair: "Release the lock on every path out of the request, in a finally or defer.", ownEdges: true}
	unlockElsewhere = &flaw{name: "Unlock on another connection", text: "the lock from {first} belongs to its connection, so {own}'s {second} freed nothing.",
		repair: "Keep the connection out of the pool from the lock to the unlock, or use a lock that ends with the transaction.", ownEdges: true}
	deadlock       = &flaw{name: "Deadlock", text: "A holds the lock from {lock} and B that from {rival}, and each waits for the other.", repair: "Take these locks in one order everywhere, such as by id."}
	leftInProgress = &flaw{name: "Work left in progress", text: "{mishap} after {first}, and nothing undoes or finishes that work.",
		repair: "Commit the work in one transaction, or give the state in progress a lease. If it has a lease that lockcheck cannot read, state that with --ttl."}
	claimWithoutEnd = &flaw{name: "Claim without a timely end", text: "{mishap} at work on the item ({first}), and nothing gave it back to the queue.",
		repair: "Give the claim a lease, and let the workers take expired items again. If there is a longer lease, shorten it for this test, or state it with --ttl."}
	markedEarly = &flaw{name: "Marked as done before the work", text: "{mishap} after {first}, so the second delivery skipped the item.",
		repair: "Record that the item is done only with its effect, in one transaction. Do not acknowledge an item whose lock is refused."}
	itemLost    = &flaw{name: "Item lost with the server", text: "{mishap}, and the queue no longer had it.", repair: "Keep the queue on a server that syncs each write, or in the database that has the data."}
	itemGivenUp = &flaw{name: "Item given up before the work", text: "{mishap} ({first}), and the queue does not deliver the item again.",
		repair: "Keep the item in the queue under a lease, acknowledge it only after its effect is committed, and retry it after an error."}
	spoiltData = &flaw{name: rejectedWithoutLock.name, text: "A and B both sent {first}, and no later run copes with the result.", repair: lockFirst}
)
