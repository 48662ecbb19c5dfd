/**
 * Makes the JavaScript engine of this process return unused memory to the system.
 *
 * By default V8 does so only after seconds with almost no allocation, which never happens on an active node.
 * Until then it keeps every page that was ever needed, so that the memory use of a live node keeps growing.
 * `orrery soak` measures it.
 */
import { setFlagsFromString } from 'node:v8';

/** How often `--optimize-for-size` is turned on, and for how long: enough for about two garbage collections. */
const everyMs = 300_000;
const forMs = 60_000;

/**
 * The flag must not stay on: with it, a collection drops compiled code that refers to freed objects, and if every
 * collection does so, a node completes 10 % fewer rounds.
 */
export function spareMemory(): void {
  setInterval(() => {
    setFlagsFromString('--optimize-for-size');
    setTimeout(() => setFlagsFromString('--no-optimize-for-size'), forMs).unref();
  }, everyMs).unref();
}
