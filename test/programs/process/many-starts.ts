/** Starts a program again and again, and prints the largest heap in MiB: node many-starts.ts STARTS FILE */
import { setImmediate } from 'node:timers/promises';
import { getHeapStatistics } from 'node:v8';
import { incarnation, loadProcesses, start } from './stuck.ts';

const [starts, file] = process.argv.slice(2);
const processes = await loadProcesses(file);
let peakBytes = 0;
for (let number = 0; number < Number(starts); number += 1) {
  processes.step({ ...incarnation, incarnation: number }, start);
  peakBytes = Math.max(peakBytes, getHeapStatistics().used_heap_size);
  await setImmediate();
}
process.stdout.write(`${peakBytes / 2 ** 20}\n`);
