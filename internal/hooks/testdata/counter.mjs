// Each line of the input counts, and prints the result. The tests name lines of this file.
import { createInterface } from 'node:readline'

let count = 0

function add() {
  count++
  try {
    return JSON.parse(`${count}`)
  } catch (cause) {
    throw new Error('no number', { cause })
  }
}

export function unused() {
  return count
}

console.log(process.argv.slice(2).join(' '))
for await (const line of createInterface({ input: process.stdin })) console.log(add() + line)
