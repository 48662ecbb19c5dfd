/** The handles under `fs.watch`, which hears of changes as inotify does, and `fs.watchFile`, which polls. */
import { posix } from 'node:path';
import type { Alarm } from '../../machine/clock.ts';
import type { Change } from '../../machine/files/changes.ts';
import { attempt, FileError } from '../../machine/files/paths.ts';
import type { Inode, Tree } from '../../machine/files/tree.ts';
import { errorNumber } from '../../runtime/binding.ts';
import { asyncFrames } from '../../runtime/isolate.ts';
import type { Runtime } from '../../runtime/runtime.ts';
import { fieldsOf, statFieldCount, statOf } from './attributes.ts';
import { encoded, textOf, type Encoding, type PathLike } from './calls.ts';

type Notice = readonly [type: 'rename' | 'change', name: string];

/** What the watcher of an inode hears of a change that is about to be made. */
function noticesOf({ inodes }: Tree, watched: Inode, ownName: string, change: Change): Notice[] {
  if (change.type === 'write' || change.type === 'resize' || change.type === 'set') {
    const inode = inodes.get(change.inode);
    if (inode === watched) return [['change', ownName]];
    return inode?.parent === watched && inode.links > 0 ? [['change', inode.name]] : [];
  }
  if (!('folder' in change)) return [];
  const notices: Notice[] = change.folder === watched.number ? [['rename', change.name]] : [];
  const isRename = change.type === 'rename';
  if (isRename && change.toFolder === watched.number) notices.push(['rename', change.toName]);
  const isReplaced = isRename && inodes.get(change.toFolder)?.entries?.get(change.toName) === watched;
  if (change.inode !== watched.number && !isReplaced) return notices;
  if (isRename && !isReplaced) return [['rename', ownName]];
  if (watched.entries === undefined) notices.push(['change', ownName]);
  if (change.type !== 'link' && watched.links === 1) notices.push(['rename', ownName]);
  return notices;
}

abstract class Watcher {
  initialized = false;
  declare onchange: (status: number, ...details: unknown[]) => void;
  protected readonly runtime: Runtime;
  readonly #frame = asyncFrames.current();
  #isReferenced = true;

  constructor(runtime: Runtime) {
    this.runtime = runtime;
  }

  getAsyncId = (): number => 0;
  ref = (): void => this.settle(true);
  unref = (): void => this.settle(false);

  protected settle(isReferenced: boolean = this.#isReferenced): void {
    this.#isReferenced = isReferenced;
    if (isReferenced && this.initialized) this.runtime.loop.active.add(this);
    else this.runtime.loop.active.delete(this);
  }

  protected tell(call: () => void): void {
    this.runtime.loop.post(() => this.initialized && call(), this.#frame);
  }

  close(): void {
    this.initialized = false;
    this.settle();
  }
}

export class ChangeWatcher extends Watcher {
  #hear: ((change: Change) => void) | undefined;

  start(given: PathLike, isPersistent: boolean, _: boolean, encoding: Encoding): number {
    const { machine, realm } = this.runtime;
    const watched = attempt(() => machine.names.find(textOf(given)));
    if (watched instanceof FileError) return errorNumber(watched.code);
    const { tree, watchers } = machine.drive.volume;
    let unread: Notice | undefined;
    this.#hear = (change) => {
      for (const notice of noticesOf(tree, watched, posix.basename(textOf(given)), change)) {
        // The kernel merges equal notices that follow each other.
        if (notice[0] === 'change' && String(notice) === String(unread)) continue;
        unread = notice;
        this.tell(() => {
          if (unread === notice) unread = undefined;
          this.onchange(0, notice[0], realm.adopt(encoded(notice[1], encoding)));
        });
      }
    };
    watchers.add(this.#hear);
    this.initialized = true;
    this.settle(isPersistent);
    return 0;
  }

  override close(): void {
    if (this.#hear !== undefined) this.runtime.machine.drive.volume.watchers.delete(this.#hear);
    super.close();
  }
}

export class PollingWatcher extends Watcher {
  readonly #isBig: boolean;
  #alarm: Alarm | undefined;

  constructor(runtime: Runtime, isBig: boolean) {
    super(runtime);
    this.#isBig = isBig;
  }

  start(given: PathLike, intervalMs: number): number {
    const { machine, realm } = this.runtime;
    const none = Array.from({ length: statFieldCount }, () => 0);
    let lastFound = none;
    let lastSeen = '';
    const poll = (): void => {
      if (this.runtime.hasEnded) return;
      const inode = attempt(() => machine.names.find(textOf(given)));
      const [status, now] = inode instanceof FileError ? [errorNumber(inode.code), none] : [0, statOf(machine, inode)];
      const seen = `${status} ${now.join()}`;
      if (seen !== lastSeen && (lastSeen !== '' || status !== 0)) {
        const fields = realm.adopt(fieldsOf([...now, ...lastFound], this.#isBig));
        this.tell(() => this.onchange(status, fields));
      }
      [lastFound, lastSeen] = [status === 0 ? now : lastFound, seen];
      this.#alarm = machine.clock.after(Math.max(1, intervalMs) * 1_000, poll);
    };
    this.initialized = true;
    this.settle();
    poll();
    return 0;
  }

  override close(): void {
    this.runtime.machine.clock.cancel(this.#alarm);
    super.close();
  }
}
