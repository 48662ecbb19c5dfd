/** Loaded with `--import`: kills the process in the change number KILL_AT_CHANGE. */
import { isMainThread } from 'node:worker_threads';
import { watchChanges, wrapFunctions } from './changes.ts';

const fatalIndex = process.env['KILL_AT_CHANGE'];
delete process.env['KILL_AT_CHANGE']; // Child processes are spared.

if (isMainThread && fatalIndex !== undefined) {
  wrapFunctions();
  watchChanges(process.cwd(), ({ index, tear }) => {
    if (index !== Number(fatalIndex)) return;
    tear();
    process.kill(process.pid, 'SIGKILL');
  });
}
