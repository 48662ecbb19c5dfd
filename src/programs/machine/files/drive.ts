/** The time that file calls take, and the saves by which their changes reach the disk of the world. */
import type { ValueMap } from '../../../kernel/codec.ts';
import type { RecordChange } from '../../../kernel/contract.ts';
import { cachedTicket, fullTicket, saveAll, type DiskState } from '../../../kernel/storage/saves.ts';
import type { Micros } from '../../../kernel/time.ts';
import { blockingTicket } from '../blocking.ts';
import type { Machine, MachineInput } from '../machine.ts';
import { KillPoints } from './kill-points.ts';
import { attempt, type FileError } from './paths.ts';
import type { Inode } from './tree.ts';
import { Volume, type BundleFiles } from './volume.ts';

/** Only the simulator describes its disks. */
const plainDisk: DiskState = { saveUs: 0, bytesMax: Infinity, isFull: false, isSlow: false, lie: '' };

/** An asynchronous call takes 1 to 8 ticks, and a rare one ten times as long. */
const tickUs = 20;
const rareShare = 1 / 32;
/** In a long chain of calls, only one of each group takes a step, with the time of them all. */
const chainCallsMin = 64;
const groupCalls = 32;
/** A synchronous call that the page cache serves takes this time, and more for its bytes. */
const syncCallUs = 10;
const bytesPerUs = 1_000;

export class Drive {
  state = plainDisk;
  /** Whether this step has made a synchronous call that waits for the disk. */
  isBlocked = false;
  /** Is told when the contents of a file of the bundle are used. The process sets it. */
  onBundleRead: (path: string) => void = () => undefined;
  readonly killPoints: KillPoints;
  readonly #machine: Machine;
  readonly #bundle: BundleFiles;
  #records: ValueMap = {};
  #startUs: Micros = 0;
  #volume: Volume | undefined;
  /** What the call under way wants on the disk before it returns. */
  #toSync: Inode | undefined;
  readonly #waiting = new Map<string, () => void>();
  readonly #due = new Map<Micros, (() => void)[]>();
  #tickets = 0;
  #underWay = 0;
  #chain = { calls: 0, endUs: -Infinity };

  constructor(machine: Machine, bundle: BundleFiles) {
    this.#machine = machine;
    this.#bundle = bundle;
    this.killPoints = new KillPoints(machine);
  }

  /** The disk is read when a program first needs it. */
  get volume(): Volume {
    this.#volume ??= new Volume(this, this.#records, this.#bundle);
    this.#records = {};
    return this.#volume;
  }

  /** The time since the start of the run. */
  get nowUs(): Micros {
    return this.#startUs + this.#machine.clock.monoUs;
  }

  get wallUs(): number {
    return this.#machine.clock.stampWallUs();
  }

  /** Takes `restored`, `diskChanged`, `saved` and `saveFailed`. */
  take(input: MachineInput): void {
    if (input.type === 'restored') {
      this.#records = input['records'] as ValueMap;
      this.#startUs = (input['startUs'] as Micros | undefined) ?? 0;
    }
    this.state = (input['disk'] as DiskState | undefined) ?? this.state;
    this.killPoints.awaitPoint(this.state.killPoint);
    const ticket = input['ticket'] as string;
    this.#waiting.get(ticket)?.();
    this.#waiting.delete(ticket);
  }

  /** Issues the changes so far. Any other command calls for this, because a fault may strike at an observation. */
  flush(): void {
    if (this.#volume?.log.hasUnsaved !== true) return;
    // A trace encodes a save as a whole, so each has the bytes of one record.
    let changes: RecordChange[] = [];
    for (const change of this.#volume.log.takeUnsaved(this.nowUs)) {
      changes.push(change);
      if (change[1] === null) continue;
      this.#machine.issue(saveAll(changes, cachedTicket));
      changes = [];
    }
    if (changes.length > 0) this.#machine.issue(saveAll(changes, cachedTicket));
  }

  /** A save that fails shows the world that its fault has hit. */
  reportFull(): void {
    if (this.state.isFull) this.#machine.issue(saveAll([['files/full', null]], fullTicket));
  }

  sync(inode: Inode): void {
    this.#toSync = inode;
  }

  /** Does `work`. If it has to wait for the disk, `synced` is what follows the wait. */
  #perform<Result>(work: () => Result): { result: Result | FileError; synced?: () => void } {
    const before = this.#volume?.log.count ?? 0;
    const result = attempt(work);
    const inode = this.#toSync?.number;
    const count = this.#volume?.log.count ?? 0;
    this.#toSync = undefined;
    if (inode === undefined && !(this.state.isSlow && count > before)) return { result };
    const synced = (): void => {
      if (inode === undefined) return;
      this.volume.change({ type: 'sync', inode, missed: this.volume.log.count - count, lie: this.state.lie });
    };
    return { result, synced };
  }

  /** A synchronous call. A step cannot wait, so the process runs ahead, and `Blocking` holds back what it does. */
  call<Result>(work: () => Result): Result | FileError {
    const machine = this.#machine;
    const { clock } = machine;
    const bytesBefore = this.#volume?.movedBytes ?? 0;
    const { result, synced } = this.#perform(work);
    const movedBytes = (this.#volume?.movedBytes ?? 0) - bytesBefore;
    clock.spend(syncCallUs + Math.floor(movedBytes / bytesPerUs));
    if (synced === undefined) return result;

    machine.block();
    machine.issue(saveAll([], blockingTicket));
    // Not `spend`, because the blocking save already makes the world wait.
    clock.monoUs += this.state.saveUs;
    this.isBlocked = true;
    synced();
    return result;
  }

  /** An asynchronous call. It takes effect after a drawn time, as on a thread of a pool. */
  request<Result>(work: () => Result, done: (result: Result | FileError) => void): void {
    this.#after(this.#delayUs(), () => {
      this.#underWay -= 1;
      this.#chain.endUs = this.#machine.clock.monoUs;
      const { result, synced } = this.#perform(work);
      if (synced === undefined) return done(result);
      const ticket = `sync ${this.#tickets++}`;
      this.#machine.issue(saveAll([], ticket));
      this.#waiting.set(ticket, () => {
        synced();
        done(result);
      });
    });
    this.#underWay += 1;
  }

  /** The calls that end in one tick share an alarm, and so a step. */
  #after(delayUs: Micros, call: () => void): void {
    const { clock } = this.#machine;
    if (delayUs === 0) return void clock.after(0, call);
    const dueUs = Math.floor((clock.monoUs + delayUs) / tickUs) * tickUs;
    if (this.#due.has(dueUs)) return void this.#due.get(dueUs)!.push(call);
    const calls = [call];
    this.#due.set(dueUs, calls);
    clock.after(dueUs - clock.monoUs, () => {
      this.#due.delete(dueUs);
      for (const one of calls) one();
    });
  }

  #delayUs(): Micros {
    const random = this.#machine.random('files');
    const delayUs = tickUs * (1 + Math.floor(random.uniform() * 8));
    const isChained = this.#underWay === 0 && this.#machine.clock.monoUs - this.#chain.endUs < tickUs;
    this.#chain.calls = isChained ? this.#chain.calls + 1 : 0;
    if (this.#chain.calls > chainCallsMin) return this.#chain.calls % groupCalls === 0 ? delayUs * groupCalls : 0;
    return random.uniform() < rareShare ? delayUs * 10 : delayUs;
  }
}
