/**
 * Ends processes and removes folders when this process is gone, however it died.
 *
 * A process that is killed cannot clean up, and its children may be stopped, busy or still reading
 * their code. So it starts a shell whose input ends with it: the shell outlives it, cleans up, and
 * ends. Where there is no shell, there is no guard.
 */
import { spawn, type ChildProcess } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import type { Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

/** Reads `+ PID` and `- PID`, and kills at the end of its input what was not taken back. */
const killing = `all=
while read -r sign pid; do
  case $sign in
    +) all="$all $pid " ;;
    -) all="\${all%% $pid *} \${all#* $pid }" ;;
  esac
done
for pid in $all; do kill -KILL "$pid"; done`;

/** A process that was killed may write its last file while its folder is removed, so that is tried again. */
const removing = 'read -r _; rm -rf -- "$0" || { sleep 1; rm -rf -- "$0"; }';

function beginShell(...words: readonly string[]): { readonly shell: ChildProcess; readonly input: Socket } {
  const shell = spawn('/bin/sh', ['-c', ...words], {
    stdio: ['pipe', 'ignore', 'ignore'],
    detached: true, // A terminal's Ctrl-C is not meant for it.
  });
  const input = shell.stdin as unknown as Socket;
  for (const part of [shell, input]) part.on('error', () => {});
  shell.unref();
  input.unref();
  return { shell, input };
}

/** One shell serves all processes that this one starts. */
let killer: Socket | undefined;

/** Kills a process (a group, by its negative id) when this one is gone. Call the result when that process has ended. */
export function guardProcess(pid: number | undefined): () => void {
  if (pid === undefined) return () => {}; // It could not be started.
  killer ??= beginShell(killing).input;
  killer.write(`+ ${pid}\n`);
  return () => void killer?.write(`- ${pid}\n`);
}

/** A folder of this process among the system's temporary ones. */
export interface TemporaryPlace {
  readonly path: string;
  readonly remove: () => void;
}

/** Makes a folder that is gone with this process at the latest. */
export function temporaryPlace(purpose: string, parent: string = tmpdir()): TemporaryPlace {
  const path = mkdtempSync(join(parent, `orrery-${purpose}-`));
  const { shell, input } = beginShell(removing, path);
  return {
    path,
    remove: () => {
      rmSync(path, { recursive: true, force: true });
      shell.kill('SIGKILL');
      input.destroy();
    },
  };
}
