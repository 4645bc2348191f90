// A driver that is used with callbacks, as by knex, creates its errors when the reply arrives, so they lack the caller.
// But the caller is on the asynchronous stack when the driver writes the statement. This script keeps that stack.
import { Buffer } from "node:buffer";
import { Socket } from "node:net";

const rejection = /syntax error|SQL syntax|\b42601\b|Unknown prepared statement/;

/** @type {WeakMap<Socket, { stack?: string }>} The first write of each socket since its last reply. */
const senders = new WeakMap();
const { write, push } = Socket.prototype;

/**
 * @this {Socket}
 * @param {...unknown} args
 * @returns {boolean}
 */
Socket.prototype.write = function tracedWrite(...args) {
  if (!senders.has(this)) {
    const sender = { name: "lockcheck", message: "the statement with the syntax error was sent", stack: "" };
    Error.captureStackTrace(sender, tracedWrite);
    senders.set(this, sender);
  }
  return Reflect.apply(write, this, args);
};

/**
 * @this {Socket}
 * @param {...unknown} args
 * @returns {boolean}
 */
Socket.prototype.push = function (...args) {
  const [reply] = args;
  const sender = senders.get(this);
  senders.delete(this);
  if (sender && Buffer.isBuffer(reply) && rejection.test(reply.toString("latin1", 0, 512))) {
    process.stderr.write(`${sender.stack}\n`);
  }
  return Reflect.apply(push, this, args);
};
