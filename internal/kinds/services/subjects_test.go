package services

import (
	"testing"

	"github.com/lockcheck/lockcheck/internal/config/program"
	"github.com/lockcheck/lockcheck/reports"
)

// subject is a program with the result that it must get.
type subject struct {
	name   string
	faults string // as for --faults; "" means all
	status reports.Status
	want   string // a pattern for the report of the first finding, or for the notes
}

// family is the subjects that one folder has.
type family struct {
	name, folder string                               // the folder is relative to testdata
	choose       func(c *program.Config, name string) // selects a subject
	needs        func(*testing.T, *program.Config)    // skips a live test that cannot run here; it may be nil
	goesOn       bool                                 // the search does not end at a finding, and subject.want matches the list of all
	subjects     []subject
}

const (
	examples = "../../../../examples/"
	// onlyRaces is a value of --faults that gives a service with one process no fault.
	onlyRaces = "kill-main"

	twice, late = `debits has 2 added rows instead of 1.*`, `Trigger a delay longer than the lease.*`
	ordinary    = twice + `Trigger an ordinary fault.*`

	clearedEarly = `Stale cache.*Cause Cache cleared before commit: .*write DEL price:1.*Repair Send .DEL price:1. only after the commit`
	nextNumber   = `Cause Next number from the highest.*`
)

// whole has the subjects whose whole search is live outside the gate too: one of each kind, and two correct services.
// All but the first two are long tests.
var whole = []string{"wallet/read-before-lock", "wallet/conditional", "nightly/two-steps", "mailer/stream plain", "clock/advances_late", "evidence/log_in"}

var families = []family{
	{name: "wallet", folder: "wallet", choose: func(c *program.Config, name string) { chooseVariant(c, name+", LEASE=4") }, subjects: []subject{
		{"conditional", "", reports.Pass, `not compared: lock:account:\* \(locks\).*add a second --request`},
		{"token", "cut", reports.Pass, `token \(counters\)`},
		{"advisory", "reset,kill", reports.Pass, `send nothing to redis`},
		{"row-lock", "reset,sigterm", reports.Pass, `send nothing to redis`},
		{"plain", "freeze", reports.Violation, twice + late + `LEASE ENDED [^E].*No fencing.*refuse a late write. Lock the row`},
		{"token-on-write", "cut", reports.Violation, twice + late + `Token only on writes: after a lease had ended, B read.*Store the token in the row before`},
		{"charge-first", "cut", reports.Violation, `POST /payouts was called 2 times.*` + late + `without an idempotency key.*no fencing token protects`},
		{"read-before-lock", "", reports.Violation, twice + "Trigger no fault.*Read before the lock: A sent `SELECT balance.*Take the lock first"},
		{"release-before-commit", "", reports.Violation, twice + `Trigger no fault.*Release before commit.*only after the write is committed`},
		{"wrong-key", "", reports.Violation, twice + `Trigger no fault.*Different keys.*Build the key`},
		{"snapshot", "", reports.Violation, twice + `Trigger no fault.*Snapshot older than the lock.*READ COMMITTED`},
	}},
	{name: "shop", folder: "shop", choose: chooseHandlers, subjects: []subject{
		{"no_expiry", "kill", reports.Violation, `A killed at.*No later request succeeds.*Lock without an end`},
		{"never_released", "cut", reports.Violation, `No fencing`},
		{"row_lease", "cut", reports.Violation, "No fencing.*`WITH sold"},
		{"sell", "", reports.Violation, `Cause No lock.*read SELECT stock`},
		{"process_lock", "", reports.Violation, `No shared lock`},
		{"autocommit", "", reports.Violation, `Lock outside a transaction`},
		{"not_atomic", "", reports.Violation, `until B is at.*Lock not atomic`},
		{"foreign_release", "", reports.Violation, `Release of another's lock`},
		{"gives_up", "overtake", reports.Violation, `Refusal ignored`},
		{"locked restock", "", reports.Violation, `items.stock is 0 instead of 1.*Request without the lock`},
		{"second_connection", "reset", reports.Violation, `Trigger an ordinary fault.*Lock lost with its connection`},
		{"early_return", "", reports.Violation, `No later request succeeds.*Trigger no fault.*Lock not released`},
		{"pooled_lock", "", reports.Violation, `both requests on A.*Lock shared within a copy`},
		{"one_statement", "", reports.Violation, `requests at once.*Race inside a statement`},
		{"locked_statement", "cut", reports.Violation, `at the same moment.*orders has 2 added rows.*Race inside a statement: a lease ended.*unique index`},
		{"locked_insert", "cut", reports.Violation, `No fencing.*CREATE UNIQUE INDEX ON orders`},
		{"pay", "reset", reports.Violation, `losing the response.*Retry of a write.*idempotency key`},
		{"slow_commit", "", reports.Violation, `A delayed at \[COMMIT\].*Release before commit`},
		{"short_lease", "cut", reports.Violation, `Trigger no fault.*Lease shorter than the work`},
		{"shared_lock", "", reports.Violation, `Trigger no fault.*Shared lock: .* lets several holders in`},
		{"missing_row", "", reports.Violation, `orders has 2 added rows.*Lock on a missing row`},
		{"early_write", "", reports.Violation, "Write before the lock: B was refused the lock, but its `INSERT"},
		{"shared_basket", "", reports.Violation, `both requests on A.*State shared within a copy`},
		{"transfer transfer_back", "", reports.Violation, `Trigger no fault.*Deadlock.*Take these locks in one order`},
		{"locked hasty", "sigterm", reports.Violation, `A sent SIGTERM at.*Release on shutdown`},
		{"audited", "", reports.Violation, `audit_log has 2 added rows instead of 0.*Write nothing after the refusal`},
		{"cached", "", reports.Violation, `items.stock is 2 instead of 3.*State in each process`},
		{"remembers", "", reports.Violation, `orders has 2 added rows instead of 1.*No shared lock`},

		{"noisy polling", "cut", reports.Pass, `heartbeat.value \(rows that idle replicas change\).*next-order \(counters\)`},
		{"outbox polling", "cut", reports.Pass, `serial run\? Yes`},
		{"pay_with_key", "", reports.Pass, `serial run\? Yes`},
		{"row_lock restock", "reset", reports.Pass, `serial run\? Yes`},
		{"audited ignored", "cut", reports.Pass, `audit_log \(--ignore\)`},

		{"missing", "", reports.Error, `POST /missing fails alone: 500`},
		{"reads", "", reports.Inconclusive, `POST /reads answers 200, and changes nothing`},
		{"direct", "", reports.Inconclusive, `around the proxies`},
	}},
	{name: "probe", folder: "probe", choose: chooseHandlers, subjects: []subject{
		{"narrow", "cut", reports.Violation, `at the same moment.*bookings has 2 added rows instead of 1.*Race inside a statement: a lease ended`},
		{"wide", "cut", reports.Violation, `at the same moment.*bookings has 2 added rows instead of 1.*Race inside a statement: a lease ended`},
		{"accent", "cut", reports.Violation, `at the same moment.*bookings has 2 added rows instead of 1.*Race inside a statement: a lease ended`},
		{"guesses", "", reports.Violation, `codes.guesses is 4 instead of 3.*No lock`},
		{"attempts", "", reports.Violation, `codes.attempts is 4 instead of 3.*No lock`},
	}},
	{name: "ordinary", folder: "ordinary/*", choose: chooseCase, subjects: []subject{
		{"b01-topup-twice", "", reports.Violation, `accounts.exam_attempts is 6 instead of 3.*No lock`},
		{"b02-same-number-in-answer", "", reports.Violation, `responses were 201 invoice=1002, 201 invoice=1002.*Harm answers`},
		{"b03-stale-cache", "", reports.Violation, `(price:\*.value|products.price) is \d0 instead of \d0`},
		{"b07-extended-twice", "", reports.Violation, `tickets.expires_at is now \+ 8 h instead of now \+ 4 h`},
		{"b08-work-after-202", "", reports.Violation, `POST /mail was called 2 times instead of 1.*Trigger no fault`},
		{"b09-sweeper RENAME=5:0.5", "", reports.Violation, `meters.billed is 10 instead of 20.*Trigger no fault.*No lock`},
		{"b10-coupon-to-two RENAME=10:10000", onlyRaces, reports.Pass, `different rows of coupons, so two requests use the same row only by chance`},
		{"b17-worker-renews-twice", "kill", reports.Violation, `subscriptions.expires_at is (2040-03-01\S* instead of 2040-01-31|2040-03-31\S* instead of 2040-03-01).*Handler not idempotent`},
		{"b18-cron-on-both", "kill", reports.Pass, `a second run in turn repeats the work`},
		{"ids-in-step", onlyRaces, reports.Pass, `effect of one run\? Yes`},
		{"c02-outbox", "kill", reports.Pass, `serial run\? Yes`},
		{"c03-cache-in-process", "", reports.Pass, `new replicas`},
		{"c04-rate-limiter", "", reports.Pass, `new replicas`},
		{"c05-number-from-sequence", "", reports.Pass, `serial run\? Yes`},
		// With api-error it fails, rightly: nobody repeats a request that got 202, so the mail is lost.
		{"c13-timer-after-202", "kill", reports.Pass, `serial run\? Yes`},
		{"c01-audit-of-refusals ignore=audit_log", "", reports.Pass, `excused: audit_log.* instead of \d+ \(--ignore\)`},
		{"c06-retry-counter ignore=entries.retry_count", "", reports.Pass, `serial run\? Yes`},
		{"c07-saga ignore=/authorize,/void", "", reports.Pass, `serial run\? Yes`},
		{"c10-post-that-only-reads ignore=/tax/quote", "", reports.Pass, `serial run\? Yes`},
		{"c11-worker-logs-tries ignore=delivery_log", "kill", reports.Pass, `effect of one run\? Yes`},
	}},
	{name: "queues", folder: "queues", choose: chooseWork, subjects: []subject{
		{"release cancel", "", reports.Violation, `work that POST /release had queued overlapped with POST /cancel.*shipments has 1 added row instead of 0.*Trigger no fault.*shop A .* worker .*No lock: worker sends .* does not keep B out`},
		{"release cancel QUEUE=blocking", "", reports.Violation, `work that POST /release had queued overlapped with POST /cancel.*BLPOP`},
		{"release cancel QUEUE=table", "", reports.Violation, `work that POST /release had queued overlapped with POST /cancel`},
		{"release cancel QUEUE=nats backend=nats", "", reports.Violation, `work that POST /release had queued overlapped with POST /cancel`},
		{"release cancel LOCKS=1 QUEUE=table", "", reports.Pass, `faults in worker`},
		{"release cancel LOCKS=1 QUEUE=blocking", onlyRaces, reports.Pass, `serial run\? Yes`},
		{"release cancel LOCKS=1 QUEUE=nats backend=nats", onlyRaces, reports.Pass, `the data in nats, which lockcheck cannot read`},
		{"release LOCKS=1 QUEUE=nats DELAYS=1 backend=nats", onlyRaces, reports.Inconclusive, `obstacle may be nats.*Drain it with --reset`},
		{"release check_and_cancel LOCKS=statement", onlyRaces, reports.Violation, `A delayed at .* while earlier work runs.*keeps worker out between A's .SELECT status`},
		{"release_before_commit LOCKS=1 QUEUE=blocking", onlyRaces, reports.Violation, `overlapped with the work that it had queued.*shipments has 0 added rows instead of 1.*Cause Task queued before commit`},
		{"spend", "", reports.Violation, `came before the work.*accounts.balance is -40 instead of 30.*Checked before the queue`},
		{"spend LOCKS=1", onlyRaces, reports.Pass, `serial run\? Yes`},
		{"top_up TIMER=credit", "", reports.Violation, `came before the work.*meters.billed is 10 instead of 20.*Item lost in the queue`},
		{"welcome", onlyRaces, reports.Violation, `POST /mails was called 2 times instead of 1.*Checked before the queue`},
		{"comment TIMER=digest", "", reports.Pass, `serial run\? Yes`},
		{"quote QUEUE=blocking", onlyRaces, reports.Pass, `serial run\? Yes`},
		{"subscribe TIMER=relay", "", reports.Violation, `both replicas did the work.*POST /mails was called 2 times instead of 1`},
		{"use TIMER=sweep SLEEPS=3.5", "", reports.Violation, `meters.billed is 10 instead of 20`},
		{"use TIMER=sweep STARTS=10", "", reports.Violation, lostUsage},
		{"use TIMER=sweep STARTS=10 LAGS=5", "", reports.Violation, lostUsage},
		{"use TIMER=sweep LAGS=1000", "", reports.Pass, `the timer that ran only in replica B`},
		{"use TIMER=sweep LOCKS=1", "", reports.Pass, `serial run\? Yes`},
	}},
	{name: "harmless", folder: "ordinary/*", choose: chooseCase, goesOn: true, subjects: []subject{
		{"c01-audit-of-refusals", "", reports.Violation, `ignore: \["audit_log"\]$`},
		{"c06-retry-counter", "", reports.Violation, `ignore: \["entries.retry_count"\]$`},
		{"c07-saga", "", reports.Violation, `ignore: \["/authorize", "/void"\]$`},
		{"c09-last-writer-wins", "", reports.Violation, `ignore: \["drafts.body", "users.last_device"\]$`},
		{"c10-post-that-only-reads", "", reports.Violation, `ignore: \["/tax/quote"\]$`},
		{"c11-worker-logs-tries", "kill", reports.Violation, `ignore: \["delivery_log"\]$`},
	}},
	{name: "inputs", folder: "inputs/*.yaml", choose: chooseCase, needs: pyMySQL, subjects: []subject{
		{"seen-in-memory", "", reports.Violation, `accounts.balance is 200 instead of 150.*State in each process`},
		{"name-conversion", "", reports.Violation, `conversion:\*.value is 100 instead of 50`},
		{"pg-table-leases", "", reports.Violation, `leases has 2 added rows instead of 1`},
		{"same-number", "", reports.Violation, `responses were 200 number=2, 200 number=2`},
		{"redis-expiry", "", reports.Violation, `subscription.expiry is now \+ 40 days instead of now \+ 70 days`},
		{"redis-generated-key", onlyRaces, reports.Violation, `pass:\* has 1 added row instead of 2`},
		{"api-metadata", "", reports.Violation, `POST /v1/charges was called 2 times instead of 1`},
		{"maria-cascade", "", reports.Violation, `accounts.balance is 200 instead of 150`},
		{"maria-truncate", "", reports.Violation, `accounts.balance is 200 instead of 150`},
		{"maria-insert-trigger", "", reports.Violation, `accounts.balance is 200 instead of 150`},
		{"maria-versioned", "", reports.Violation, `accounts.balance is 110 instead of 120`},
		{"maria-append-only", onlyRaces, reports.Pass, `serial run\? Yes`},
		{"pg-publication", onlyRaces, reports.Pass, `serial run\? Yes`},
		{"redis-readgroup", "overtake", reports.Pass, `serial run\? Yes`},
		{"redis-flushdb", "overtake", reports.Pass, `serial run\? Yes`},
		{"api-key-reused", onlyRaces, reports.Violation, `charges.amount is 140 instead of 70.*400 Bad Request`},
		{"api-oauth", "", reports.Pass, `serial run\? Yes`},
		{"graphql-data-first", "", reports.Pass, `"errors".* counts as a refusal`},
		{"graphql-error", "reset", reports.Pass, `serial run\? Yes`},
		{"gzip", onlyRaces, reports.Pass, `"ok": false} counts as a refusal`},
		{"redirect", "", reports.Pass, `303 /form\?error=conflict counts as a refusal`},
	}},
	{name: "redis-8", folder: "inputs/*.yaml", choose: chooseCase, needs: expiringFields, subjects: []subject{
		{"redis-field-lease", "cut,kill", reports.Violation, `balance.value is 10 instead of 20.*No fencing`},
	}},
	{name: "mysql", folder: "inputs/*.yaml", choose: chooseOnMySQL, needs: installed("mysql"), subjects: []subject{
		{"maria-cascade", "", reports.Violation, `accounts.balance is 200 instead of 150`},
		{"maria-append-only", "reset,kill", reports.Pass, `serial run\? Yes`},
	}},
	{name: "myisam", folder: "reduced/myisam.yaml", choose: chooseCase, needs: pyMySQL, subjects: []subject{
		{"rolled-back fresh", "reset", reports.Pass, `serial run\? Yes`},
	}},
	{name: "reduced", folder: "reduced", choose: chooseCase, subjects: []subject{
		{"text pin", "", reports.Violation, `lists.txt is`},
		{"array pin_json", "", reports.Violation, `lists.arr`},
		{"memory cached", "", reports.Violation, `posts has 2 added rows instead of 1.*State in each process`},
		{"mixed number", "", reports.Violation, `meta.value is 1 instead of 2`},
	}},
	{name: "causes", folder: "causes", choose: chooseCauses, needs: pyMySQL, subjects: []subject{
		{"accept", onlyRaces, reports.Violation, "Duplicate: POST /accept overlapped with itself.*No lock.*read SELECT p.status.*write UPDATE invitations.*Lock the row: add `FOR UPDATE`"},
		{"register", onlyRaces, reports.Violation, `, and users has 2 added rows instead of 1; avatars.*CREATE UNIQUE INDEX ON users \(lower\(email\)\) WHERE deleted_at IS NULL`},
		{"leave.1 leave.2", onlyRaces, reports.Violation, "Write skew: POST /leave/1 overlapped with POST /leave/2.*Lock the parent row: send `SELECT 1 FROM teams WHERE id = … FOR UPDATE`"},
		{"top_up mariadb", onlyRaces, reports.Violation, `Lost update.*read SELECT \* FROM teams.*write UPDATE teams.*Lock the row: add .FOR UPDATE`},
		{"accept repaired", onlyRaces, reports.Pass, `serial run\? Yes`},
		{"register repaired", onlyRaces, reports.Pass, `serial run\? Yes`},
		{"leave.1 leave.2 repaired", onlyRaces, reports.Pass, `serial run\? Yes`},
		{"top_up mariadb repaired", onlyRaces, reports.Pass, `serial run\? Yes`},
		{"capture", onlyRaces, reports.Violation, `Cause No lock.*read SELECT \* FROM members.*CREATE UNIQUE INDEX ON members \(name\)`},
		{"PAY", onlyRaces, reports.Violation, `payOrder overlapped with itself.*by POST /pay.*Cause No lock.*read SELECT \* FROM invitations.*add .FOR UPDATE. to .SELECT \* FROM invitations`},
		{"caches", onlyRaces, reports.Violation, `Cause No lock.*read SELECT \* FROM members.*write INSERT INTO members`},
		{"ignores", onlyRaces, reports.Violation, `Cause Result ignored.*Repair .*[Gg]o on only if`},
		{"refused_late", onlyRaces, reports.Violation, `unique violation.*Cause Write before an error.*Repair Send .* in one transaction`},
		{"unlocks_early", onlyRaces, reports.Violation, `Lost update.*Cause Write after the lock.*unlock SELECT pg_advisory_unlock`},
	}},
	{name: "evidence", folder: "evidence", choose: chooseCauses, subjects: []subject{
		{"join", onlyRaces, reports.Violation, `members has 2 added rows instead of 1.*Repair Take an advisory lock`},
		{"top_up", onlyRaces, reports.Violation, "Lost update.*add `FOR UPDATE OF a` to"},
		{"buy", onlyRaces, reports.Violation, `Balance: 10.*Cause Late read`},
		{"ticket", onlyRaces, reports.Violation, `Cause Success after a rejected commit`},
		{"debit", onlyRaces, reports.Violation, `Serialization failure.*Cause No retry`},
		{"log_in", onlyRaces, reports.Pass, `serial run\? Yes`},
	}},
	{name: "claims", folder: "claims", choose: chooseVariant, needs: pyMySQL, subjects: []subject{
		{"plain", "overtake", reports.Violation, `mails has \d added rows instead of.*Trigger no fault`},
		{"lucky", "overtake", reports.Violation, `mails has \d added rows instead of.*Trigger no fault`},
		{"cleans", "overtake", reports.Violation, `mails has \d added rows instead of.*Trigger no fault`},
		{"conditional", "overtake", reports.Pass, `effect of one run\? Yes`},
		{"standby", "overtake", reports.Pass, `was refused a lock and asked for no item`},
		{"blocked", "overtake", reports.Pass, `was refused a lock and asked for no item`},
		{"dozes", "overtake", reports.Inconclusive, `B did not look for an item`},
	}},
	{name: "named", folder: "named", choose: chooseWork, subjects: []subject{
		{"buy", "overtake", reports.Violation, "Cause Release before commit: A released the lock .product:.*read SELECT stock.*write UPDATE products.*put the transaction inside the lock"},
		{"reprice show", "overtake", reports.Violation, clearedEarly},
		{"reprice show EARLY=1", "overtake", reports.Violation, clearedEarly},
		{"reprice show REPAIRED=1 TRUSTING=1", "overtake", reports.Violation, `Stale cache.*Cause No lock.*read SELECT price.*write SET price:1`},
		{"invoice", "overtake", reports.Violation, nextNumber + "read SELECT max.*write INSERT INTO invoices.*Lock the parent row.*sequence"},
		{"invoice INDEX=UNIQUE", "overtake", reports.Violation, "Unique violation.*" + nextNumber + "read SELECT max.*write INSERT INTO invoices.*Lock the parent row"},
		{"invoice_at_once", "overtake", reports.Violation, nextNumber + "write INSERT INTO invoices"},
		{"ticket", "overtake", reports.Violation, nextNumber + "read SELECT code.*write INSERT INTO tickets"},
		{"note", "overtake", reports.Violation, "Unique violation.*" + nextNumber + "read SELECT max.*write INSERT INTO notes"},
		{"deposit", "overtake", reports.Violation, `Cause No lock`},
		{"order refund", "overtake", reports.Violation, `Cause Request without the lock.* read SELECT stock FROM products WHERE id = … write UPDATE products.*Lock the row`},
		{"restock", "overtake", reports.Violation, `Cause No lock.*read SELECT stock.*write UPDATE products`},
		{"revert pay", "overtake", reports.Violation, `moves.by_commit.*The calls do not show the cause`},

		{"buy REPAIRED=1", "overtake", reports.Pass, `serial run\? Yes`},
		{"reprice show REPAIRED=1", "overtake", reports.Pass, `serial run\? Yes`},
		{"invoice INDEX=UNIQUE REPAIRED=1", "overtake", reports.Pass, `serial run\? Yes`},
		{"order refund REPAIRED=1", "overtake", reports.Pass, `serial run\? Yes`},
		{"restock REPAIRED=1", "overtake", reports.Pass, `serial run\? Yes`},
	}},
	{name: "bank", folder: "bank", choose: chooseRoutes, subjects: []subject{
		{"transfer.1.2 transfer.2.1", onlyRaces, reports.Violation, `got 500.*ERROR 40P01 \(deadlock\).*Harm error.*Trigger no fault.*Cause Deadlock`},
		{"sign_up.close", onlyRaces, reports.Violation, `got no response.*unique violation.*Harm error \(users\)`},
		{"sign_up.crash", onlyRaces, reports.Violation, `replica A crashed without a fault: cannot go on \(exit status 3\).*Harm error`},
		{"sign_up.later sign_up.own refused=^599$", onlyRaces, reports.Pass, `serial run\? Yes`},
		{"busy", "overtake", reports.Pass, `POST /busy got 500 when it could not get its lock`},

		{"pay accept=half-done", "kill", reports.Violation, `POST /charges was called 2 times instead of 1.*Harm damage.*the retry sent it again`},
		{"pay_or.new_key", "api-conflict", reports.Violation, `Harm damage.*Call in progress taken for a failure`},
		{"pay_or.give_up", "api-conflict", reports.Violation, `Harm half-done.*Call in progress taken for a failure`},
		{"pay.order-1", "", reports.Pass, `serial run\? Yes`},
		{"buy.{{$uuid}}", "reset,kill", reports.Pass, `serial run\? Yes`},
		{"half_transfer", "kill", reports.Violation, `accounts.balance is 0 instead of 70.*Harm half-done.*Work in several steps`},
		{"half_transfer invariant accept=half-done", "reset", reports.Violation, `the invariant fails.*Harm damage`},
		{"transfer_in_files files", "kill", reports.Violation, `A killed at.*the invariant fails.*Harm damage`},
		{"keeps_lock.error", "api-error", reports.Violation, `retry .* gets 409.*Harm stuck.*Lock not released`},
		{"keeps_lock.timeout", "reset,api-error,api-timeout", reports.Violation, `no response from the API.*Harm stuck.*Lock not released`},
		{"webhook", "reset", reports.Violation, "accounts.balance is 0 instead of 70; the responses were 500, 200.*Harm half-done.*after `SET seen:7"},
		{"claim", "kill", reports.Violation, `retry .* gets 409.*Harm stuck.*Work left in progress`},
		{"claim.3s", "kill,api-error", reports.Pass, `later request succeed\? Yes`},

		{"in_sqlite", onlyRaces, reports.Inconclusive, `uses stock.db, which lockcheck cannot read.*--invariant.*--ignore stock.db`},
		{"in_sqlite ignore=stock.db", onlyRaces, reports.Pass, `stock.db \(--ignore\)`},
	}},
	{name: "findings", folder: "bank", choose: chooseRoutes, goesOn: true, subjects: []subject{
		{"visit_and_debit", "reset", reports.Violation, `^damage \(prefs\) by POST /visit_and_debit; damage \(accounts.balance\) by POST /visit_and_debit$`},
		{"sign_up_with_bonus", "reset", reports.Violation, `^damage \(POST /charges\) by POST /sign_up_with_bonus; error \(users\) by POST /sign_up_with_bonus$`},
		{"DELETE cancel", "reset", reports.Pass, `succeeded twice`},
		{"curl=cancel", "reset", reports.Pass, `succeeded twice`},
		{"DELETE cancel.70", "reset", reports.Violation, `^damage \(accounts.balance\) by DELETE /cancel/70$`},
	}},
	{name: "payments", folder: examples + "services/payments", choose: chooseLibrary, needs: modulesIn("services/payments"), subjects: []subject{
		{"powertools", "", reports.Violation, `POST /charges was called 2 times.*Trigger no fault.*Refusal ignored.*give .POST /charges. an idempotency key too`},
		{"powertools-in-lambda", "reset", reports.Violation, `POST /charges was called 2 times.*Trigger an ordinary fault`},
		{"powertools-in-lambda IDEMPOTENT=1 TIMEOUT_MS=3000", "cut,kill", reports.Pass, `later request succeed\? Yes`},
		{"node-idempotency", "cut,kill", reports.Violation, `A killed at.*still gets 409.*Harm stuck.*PX 86400000`},
	}},
	{name: "guide", folder: examples + "compose/local.yaml", choose: chooseInGuide, needs: builtWallet, subjects: variantsInGuide()},
	{name: "cases", folder: "cases", choose: chooseScript, subjects: []subject{
		{"flag_then_set", "", reports.Violation, `until B is at.*applied has \d added rows instead of 3.*Trigger no fault.*Lock not atomic`},
		{"flag_then_set ok", "", reports.Violation, `A killed at.*No later run succeeds.*refused the lock.*Lock without an end`},
		{"old_snapshot", "", reports.Violation, `A run fails beside another.*could not serialize.*Trigger no fault.*Snapshot older than the lock`},
		{"old_snapshot ok", "reset,kill", reports.Pass, `Does a later run succeed without help\? Yes`},
		{"requeued", "cut", reports.Violation, `invoices has \d added rows instead of.*Handler not idempotent: A's lease ended`},
		{"requeued ok", "cut,kill", reports.Pass, `jobs \(the queue's bookkeeping\).*cut \d.*kill \d`},
	}},
	{name: "nightly", folder: "nightly", choose: chooseVariant, subjects: []subject{
		{"index", "", reports.Violation, `schema has 2 added rows instead of 1.*invoices_number_idx1.*No lock`},
		{"locked-index", "kill", reports.Pass, `like one after another\? Yes`},
		{"two-steps", "kill", reports.Violation, `invoices has 2 added rows instead of 1.*Work in several steps: A was killed`},
		{"gives-way", "reset", reports.Pass, `one after another\? Yes`},
		{"orphan", "kill-main", reports.Violation, `main process killed.*a later run is refused the lock, and ends with status 0.*child`},
	}},
	{name: "report", folder: "report", choose: chooseVariant, subjects: []subject{
		{"plain", "kill", reports.Pass, `a run failed after a delay longer than its lease, so its story has no verdict.*the cleanup has failed`},
		{"tidy", "kill", reports.Violation, `A run fails beside another.*no such key.*Trigger no fault.*Write before the lock: B sent .DEL draft`},
		{"resumes", "kill", reports.Pass, `Does a later run succeed without help\? Yes`},
		{"waits", "kill", reports.Violation, `No later run succeeds.*the draft is still there`},
	}},
	{name: "migration", folder: "nightly", choose: chooseMigration, needs: installed("mariadb"), subjects: []subject{
		{"index, backend=mariadb", "", reports.Violation, `schema has 2 added rows instead of 1.*invoices.number_2.*No lock`},
	}},
	{name: "symfony", folder: "symfony", choose: chooseVariant, needs: symfonyLock, subjects: []subject{
		{"symfony", "reset", reports.Violation, `two invoices have the number 1.*Lock lost with its connection`},
	}},
	{name: "mailer", folder: "mailer", choose: chooseVariant, subjects: []subject{
		{"select_then_mark plain, ttl=0", "", reports.Violation, `Trigger no fault.*Claim not exclusive`},
		{"subselect plain, ttl=0", "overtake", reports.Violation, `Trigger no fault.*Claim not exclusive`},
		{"transaction count, ttl=0", "", reports.Violation, `quota.mails is 99 instead of 98.*Data shared by items`},
		{"transaction call, ttl=0", "kill", reports.Violation, `POST /mails was called 2 times.*Handler not idempotent: A was killed.*idempotency key`},
		{"lease mark_first", "kill", reports.Violation, `sent has 0 added rows instead of 1.*Work in several steps`},
		{"pop once, ttl=0", "kill", reports.Violation, `Nobody finishes the item.*Item given up before the work`},
		{"stream plain", "kill", reports.Violation, `Handler not idempotent`},
		{"stream once", "", reports.Pass, `stream \(the queue's bookkeeping\)`},
		{"lease once, ttl=0", "", reports.Pass, `sent.worker.*jobs \(the queue's bookkeeping\).*excused: .*jobs.attempts is \d instead of 1.*cut \d`},
		{"lease nothing", "", reports.Inconclusive, `an item changes nothing`},
	}},
	{name: "tasks", folder: "tasks", choose: chooseVariant, needs: pyMySQL, subjects: []subject{
		{"stays", "kill", reports.Violation, `the next one is not finished.*Harm stuck.*Lock without an end: A was killed.*task_locks`},
		{"stays, PAUSE=0.8", "kill", reports.Violation, `the next one is not finished.*Lock without an end: A was killed.*task_locks`},
		{"cleans", "kill", reports.Pass, `Is each item finished\? Yes`},
		{"crashes", "kill", reports.Violation, `crashed without a fault: RuntimeError: another worker has the task.*Harm error.*Refusal not handled`},
	}},
	{name: "pg-boss", folder: examples + "workers/pg-boss", choose: chooseWithLogLines, needs: modulesIn("workers"), subjects: []subject{
		{"pg-boss", "", reports.Violation, `sent has \d added rows instead of.*Handler not idempotent`},
		{"pg-boss, STEP_MS=250, IDEMPOTENT=1", "", reports.Pass, `different items at once`},
	}},
	{name: "graphile", folder: examples + "workers/graphile", choose: chooseWithLogLines, needs: modulesIn("workers"), subjects: []subject{
		{"graphile", "kill", reports.Violation, `Nobody finishes the item.*Claim without a timely end.*none under kill`},
	}},
	{name: "clock", folder: "clock", choose: chooseVariant, subjects: []subject{
		{"own_timer", "", reports.Violation, `accounts.fees is moved by.*Timer in each copy`},
		{"released", "", reports.Violation, `reports has 2 added rows instead of 1.*Trigger no fault.*Lock forgets the tick`},
		{"advances_late", "kill", reports.Violation, `Tick not idempotent: A was killed`},
		{"leader_on_the_side", "reset", reports.Violation, `A lost its lock with a connection`},
		{"leader_for_life", "kill", reports.Violation, `The ticks stop.*Lock without an end`},
		{"key_per_tick", "", reports.Pass, `ticks every [\d.]+m?s, and changes reports`},
		{"due_row", "kill", reports.Pass, `changes accounts.fees`},
		{"leader, ttl=1s", "freeze", reports.Inconclusive, `no replica took over from one that was partitioned or paused`},
	}},
	{name: "wallet-outage", folder: "wallet", choose: func(c *program.Config, name string) { chooseVariant(c, name+", LEASE=30") }, needs: installed("pgbouncer"), subjects: []subject{
		{"plain, backend=redis-replicated", "failover", reports.Violation, ordinary + `REPLICA LAGS.*FAILOVER.*Lock lost in a failover`},
		{"conditional, backend=redis-replicated", "failover", reports.Pass, ``},
		{"plain, backend=redis-cluster, CLUSTER=1", "failover", reports.Violation, ordinary + `Lock lost in a failover`}, // this client backs off for seconds
		{"plain, backend=redis-sentinel", "failover", reports.Violation, ordinary + `Lock lost in a failover`},
		{"plain, backend=redis-sentinel, SENTINELS={sentinels}, GROUP={group}", "failover", reports.Violation, ordinary + `Lock lost in a failover`},
		{"plain, backend=redis-volatile", "restart", reports.Violation, ordinary + `Lock lost in a restart`},
		{"token, backend=redis-volatile", "restart", reports.Violation, `both had the same token`},
		{"advisory, data=postgres-replicated", "failover", reports.Pass, ``},
		{"advisory, data=pgbouncer", "reset,kill", reports.Pass, ``},
		{"session, data=pgbouncer", "", reports.Violation, `Session lock behind a pooler`},
	}},
	{name: "mailer-outage", folder: "mailer", choose: chooseVariant, subjects: []subject{
		{"lease call, data=postgres-replicated, LEASE=20s, ttl=20s", "failover", reports.Violation, `Handler not idempotent: the server failed over`},
		{"stream once, backend=redis-replicated", "failover", reports.Pass, `failover \d`},
	}},
	{name: "nightly-outage", folder: "nightly", choose: chooseVariant, subjects: []subject{
		{"locked-index, backend=postgres-synchronous", "restart,failover", reports.Pass, `restart \d.*failover \d`},
	}},
}

// lostUsage is the damage by a timer that is found late. Its first tick may bill a request before the data is saved.
const lostUsage = `meters.billed is (10 instead of 20|20 instead of 30)`
