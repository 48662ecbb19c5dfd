/** Two ways to run a command into an accident: simulated in this process, which is quick, and for real. */
import { spawn, spawnSync } from 'node:child_process';
import { onTestFinished } from 'vitest';
import { main } from '../../../src/cli/main.ts';
import { lockFileName } from '../../../src/live/node/storage/lock.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';
import { ended, launcher } from '../orrery-process.ts';
import { watchChanges } from './changes.ts';
import { imageOf, restoreImage, type Image } from './images.ts';

export interface Invocation {
  readonly folder: string;
  readonly line: string;
  /** A server is interrupted when its output matches. */
  readonly until?: RegExp | undefined;
  /** A simulated disk is full from the change number `change` on; a real one has `freeBytes` left. */
  readonly accident?: { readonly kind: 'kill' | 'full disk'; readonly change: number; readonly freeBytes: number };
}

export interface Outcome {
  /** Null after a kill. */
  readonly exitCode: number | null;
  readonly output: string;
}

export type Machine = (invocation: Invocation) => Promise<Outcome>;

const noSpace = (): Error => Object.assign(new Error('ENOSPC: write'), { code: 'ENOSPC', syscall: 'write' });

/** The locks of this process become those of one that has ended. */
function withDeadLocks(image: Image): Image {
  return new Map(
    [...image].map(([name, entry]) => [
      name,
      name.endsWith(lockFileName) ? { ...entry, text: entry.text!.replace(/"started":"/u, '$&0') } : entry,
    ]),
  );
}

/** A kill is simulated by restoring, after the command, what was on the disk at that moment. */
export async function simulatedMachine(invocation: Invocation): Promise<Outcome & { readonly changes: number }> {
  const { folder, line, until, accident } = invocation;
  const interruption = new AbortController();
  let output = '';
  let changes = 0;
  let imageAtKill: Image | undefined;
  const print = (text: string): void => {
    output += `${text}\n`;
    if (until?.test(output) === true) interruption.abort();
  };
  const stopWatching = watchChanges(folder, ({ index, needsSpace, isRemoval, tear }) => {
    changes += 1;
    if (accident === undefined || index < accident.change) return;
    // After its simulated kill, the command may only remove files, so that it cannot fall back from a link to a rename.
    if (imageAtKill !== undefined && !isRemoval) throw noSpace();
    const isKill = accident.kind === 'kill' && index === accident.change;
    if (!isKill && !needsSpace) return;
    tear();
    if (isKill) imageAtKill = imageOf(folder);
    throw noSpace();
  });
  const before = process.cwd();
  process.chdir(folder);
  const exitCode = await main(line.split(' '), {
    result: print,
    words: print,
    bytes: async () => {},
    nowMs: () => performance.now(),
    environment: {},
    interrupted: interruption.signal,
  }).finally(() => {
    stopWatching();
    process.chdir(before);
  });
  if (imageAtKill === undefined) return { exitCode, output, changes };
  restoreImage(folder, withDeadLocks(imageAtKill));
  return { exitCode: null, output: '', changes };
}

/** Runs in a mount namespace. A small tmpfs takes the place of the working folder, and is then copied to RESULT. */
const onSmallDisk = `
  trap : TERM
  mount -t tmpfs tmpfs "$DISK" && cp -a . "$DISK" || exit 99
  mount -o remount,size=$(( $(df -B1 --output=used "$DISK" | tail -1) + FREE_BYTES )) "$DISK" || exit 99
  mount --bind "$DISK" "$PWD" && cd "$PWD" || exit 99
  "$@"
  code=$?
  cp -a . "$RESULT" && exit $code`;

export const canMount = (): boolean =>
  spawnSync('unshare', ['-rm', 'mount', '-t', 'tmpfs', 'tmpfs', '/mnt']).status === 0;

/** The first flag enables the compile cache. Without it, each process would strip the types of kill-at-change.ts again. */
const killingFlags = [
  "--import=data:text/javascript,process.getBuiltinModule('module').enableCompileCache()",
  `--import=${new URL('kill-at-change.ts', import.meta.url).href}`,
];

export const realMachine: Machine = async ({ folder, line, until, accident }) => {
  const isFull = accident?.kind === 'full disk';
  const node = isFull ? [process.execPath] : [process.execPath, ...killingFlags];
  const wrapper = isFull ? ['unshare', '-rm', 'sh', '-c', onSmallDisk, 'sh'] : [];
  const [program, ...words] = [...wrapper, ...node, launcher, ...line.split(' ')];
  const env = {
    ...process.env,
    PWD: folder,
    DISK: temporaryFolder(),
    RESULT: temporaryFolder(),
    FREE_BYTES: String(accident?.freeBytes),
    KILL_AT_CHANGE: String(accident?.kind === 'kill' ? accident.change : -1),
  };
  const child = spawn(program!, words, { cwd: folder, env, stdio: ['ignore', 'pipe', 'pipe'], detached: true });
  const signalGroup = (signal: NodeJS.Signals): void => {
    if (child.exitCode === null && child.signalCode === null) process.kill(-child.pid!, signal);
  };
  onTestFinished(() => signalGroup('SIGKILL'));
  let output = '';
  const read = (text: string): void => {
    if (until?.test(output) === false && until.test(output + text)) signalGroup('SIGTERM');
    output += text;
  };
  for (const stream of [child.stdout, child.stderr]) stream.on('data', read);
  const { exitCode } = await ended(child);
  if (isFull) restoreImage(folder, imageOf(env.RESULT));
  return { exitCode, output };
};
