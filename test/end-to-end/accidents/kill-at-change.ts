/** Loaded with `--import`: kills the process in the change number KILL_AT_CHANGE, or prints how many there were. */
import { isMainThread } from 'node:worker_threads';
import { watchChanges } from './changes.ts';

const fatalIndex = process.env['KILL_AT_CHANGE'];
delete process.env['KILL_AT_CHANGE']; // Child processes are spared.

if (isMainThread && fatalIndex !== undefined) {
  let count = 0;
  watchChanges(process.cwd(), ({ index, tear }) => {
    count += 1;
    if (index !== Number(fatalIndex)) return;
    tear();
    process.kill(process.pid, 'SIGKILL');
  });
  process.on('exit', () => process.stderr.write(`changes=${count}\n`));
}
