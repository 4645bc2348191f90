// Reports the lines that have run in the files that LOCKCHECK_HOOKS names. This is Node's end of the protocol that
// link.go describes. It pauses nothing, because tasks switch only where they wait.
'use strict';

const fs = require('node:fs');
const inspector = require('node:inspector');
const net = require('node:net');
const path = require('node:path');
const { fileURLToPath } = require('node:url');
const { isMainThread } = require('node:worker_threads');

const REQUESTS = 3;
const ANSWERS = 4;
const names = (process.env.LOCKCHECK_HOOKS ?? '').split(',');
const session = new inspector.Session();
/** @type {Set<string>} */
const reported = new Set();

/** @param {string} message */
function sendOnce(message) {
  if (!reported.has(message)) fs.writeSync(ANSWERS, message + '\n');
  reported.add(message);
}

/**
 * Returns a file's path inside node_modules, or else from the folder of the main script.
 * @param {string} file
 */
function shortPath(file) {
  const inPackage = file.split('/node_modules/').slice(1).at(-1);
  return inPackage ?? path.relative(path.dirname(fs.realpathSync(process.argv[1])), file);
}

/**
 * Reports the lines inside the functions of a script. V8 lists a range after those that enclose it.
 * @param {string} file
 * @param {inspector.Profiler.FunctionCoverage[]} functions
 */
function reportScript(file, functions) {
  const source = fs.readFileSync(file, 'utf8');
  const prefix = shortPath(file).replaceAll(' ', '_');
  const inner = functions.filter(({ ranges: [whole] }) => whole.startOffset > 0 || whole.endOffset < source.length);
  let start = 0;
  for (const [index, text] of source.split('\n').entries()) {
    const offset = start + text.search(/\w/);
    start += text.length + 1;
    const isCode = /\w/.test(text) && !/^\s*(\/\/|\/?\*)/.test(text);
    /** @param {inspector.Profiler.CoverageRange} range */
    const encloses = (range) => range.startOffset < offset && offset < range.endOffset;
    const owner = isCode && inner.findLast(({ ranges }) => encloses(ranges[0]));
    if (!owner) continue;
    const line = `${prefix}:${index + 1}`;
    const flags = /\b(catch|throw|reject)\b/.test(text) ? 'e' : '-';
    sendOnce(`line ${line} ${flags} ${owner.functionName || '(anonymous)'}`);
    if (owner.ranges.findLast((range) => range.startOffset <= offset && offset < range.endOffset)?.count) sendOnce(`ran ${line}`);
  }
}

function report() {
  session.post('Profiler.takePreciseCoverage', (error, taken) => {
    if (error) sendOnce(`unable ${error.message}`);
    for (const { url, functions } of taken?.result ?? []) {
      if (!url.startsWith('file:')) continue;
      const file = fileURLToPath(url);
      if (names.some((name) => `${shortPath(file)}/`.startsWith(`${name}/`))) reportScript(file, functions);
    }
    fs.writeSync(ANSWERS, 'done\n');
  });
}

/** @param {number} fd */
function isPipe(fd) {
  try {
    return fs.fstatSync(fd).isFIFO();
  } catch {
    return false;
  }
}

// A worker or a child process inherits the option that loads this file, but must not answer.
if (isMainThread && process.env.LOCKCHECK_HOOKS && isPipe(REQUESTS) && isPipe(ANSWERS)) {
  delete process.env.LOCKCHECK_HOOKS;
  session.connect();
  session.post('Profiler.enable');
  session.post('Profiler.startPreciseCoverage', { callCount: true, detailed: true });
  new net.Socket({ fd: REQUESTS, writable: false }).on('data', report).unref();
  fs.writeSync(ANSWERS, 'ready\n');
}
