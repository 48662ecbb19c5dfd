/**
 * The operating system of one node: clocks, randomness, sockets, files and standard output. It knows nothing of Node.
 *
 * It turns the inputs of the actor contract into calls of its listeners, and calls of a process into commands. It goes
 * on after its process has ended, as a kernel does.
 */
import type { InputEvent, Stamp } from '../../kernel/contract.ts';
import { expand } from '../../kernel/draws.ts';
import type { NodeId } from '../../kernel/ids.ts';
import type { StepCommand } from '../../kernel/step.ts';
import { interruptedKind } from '../../kernel/storage/saves.ts';
import type { Micros } from '../../kernel/time.ts';
import type { DnsFault } from '../../kernel/user-code/program-chart.ts';
import { programLimits } from '../limits.ts';
import { isPacketKind, logKind, type Packet, type Segment } from '../protocol.ts';
import type { MachineCommand } from './blocking.ts';
import { Clock } from './clock.ts';
import { Descriptors } from './files/descriptors.ts';
import { Drive } from './files/drive.ts';
import { Names } from './files/names.ts';
import type { BundleFiles } from './files/volume.ts';
import { Hosts, type KnownNodes } from './hosts.ts';
import { NameService } from './name-service.ts';
import { Printer } from './printer.ts';
import { RandomStream } from './random.ts';
import { Tcp } from './tcp.ts';
import { Udp } from './udp.ts';

export interface MachineIdentity {
  readonly self: NodeId;
  readonly incarnation: number;
  readonly known: KnownNodes;
}

export type MachineInput = InputEvent & Stamp;

export class Machine {
  readonly identity: MachineIdentity;
  readonly clock: Clock;
  readonly hosts: Hosts;
  readonly nameService = new NameService(this);
  readonly tcp: Tcp;
  readonly drive: Drive;
  readonly names: Names;
  readonly descriptors: Descriptors;
  readonly udp: Udp;
  readonly stdout = new Printer('stdout', (command) => this.issue(command));
  readonly stderr = new Printer('stderr', (command) => this.issue(command));
  /** Whether the process has blocked since the latest input, so that its clock is ahead of the world. */
  isBlocked = false;
  /** Whether a kill has fallen inside a file call. Nothing that the process does afterwards leaves the machine. */
  isInterrupted = false;
  /** Gives the place in the program's source that is running, if there is one. The process sets it. */
  findCaller: () => string | undefined = () => undefined;
  /** What its user can do about servers that the program has missed (advice.ts). */
  readonly advice = new Set<string>();
  readonly #wakeEvent: string;
  readonly #streams = new Map<string, RandomStream>();
  readonly #notes = new Set<string>();
  #seed = '';
  #commands: MachineCommand[] = [];
  /** Whether the process has been busy since the latest command, so that the next one has to wait. */
  #mustWait = false;
  /** The `mono` of this step's input, from which its timer counts. */
  #stampUs: Micros = 0;
  /** All timers and alarms share one timer of the world. */
  #wakeUs: Micros = Infinity;

  constructor(identity: MachineIdentity, wakeEvent: string, files: BundleFiles = {}) {
    this.identity = identity;
    this.clock = new Clock(() => {
      this.block();
      this.#mustWait = true;
    });
    this.hosts = new Hosts(identity.self, identity.known, this);
    this.tcp = new Tcp(this);
    this.drive = new Drive(this, files);
    this.names = new Names(this.drive);
    this.descriptors = new Descriptors(this, this.drive, this.names);
    this.udp = new Udp(this);
    this.#wakeEvent = wakeEvent;
  }

  /** Each purpose has a stream of its own, so that drawing for one changes no other. */
  random(purpose: string): RandomStream {
    let stream = this.#streams.get(purpose);
    if (stream === undefined) this.#streams.set(purpose, (stream = new RandomStream(`${this.#seed} ${purpose}`)));
    return stream;
  }

  /** An observation may trigger a kill, so what has been written before it leaves first. */
  issue(command: StepCommand): void {
    if (this.isInterrupted) return;
    if (command.type === 'record' && command.kind !== logKind) this.tcp.flush();
    this.drive.flush();
    this.#issueWait();
    this.#commands.push(command);
  }

  #issueWait(): void {
    if (this.#mustWait && !this.isInterrupted) this.#commands.push({ type: 'wait', untilUs: this.clock.monoUs });
    this.#mustWait = false;
  }

  /** The process is about to block. What it has written so far is with the kernel, and leaves without waiting. */
  block(): void {
    this.flush();
    this.tcp.deliverToOwners();
    this.isBlocked = true;
  }

  /** Ends the output of the process inside a file call. The fault that waits for this observation stops the node. */
  interrupt(point: string): void {
    this.block();
    const caller = this.findCaller();
    const where = caller === undefined ? point : `${point}, at ${caller}`;
    this.issue({ type: 'record', kind: interruptedKind, data: { where } });
    this.isInterrupted = true;
  }

  /** Issues what the machine has gathered. */
  flush(): void {
    this.drive.flush();
    this.tcp.flush();
  }

  /** Adds a line of Orrery's own to the log, once. */
  note(text: string): void {
    if (this.#notes.has(text) || this.#notes.size >= programLimits.notesMax) return;
    this.#notes.add(text);
    const line = `orrery: ${text}`.slice(0, programLimits.logLineLengthMax).toWellFormed();
    this.issue({ type: 'record', kind: logKind, data: { stream: 'stderr', line } });
  }

  advise(text: string | undefined): void {
    if (text === undefined || this.advice.size >= programLimits.adviceMax) return;
    this.advice.add(`orrery: ${text}`.slice(0, programLimits.logLineLengthMax));
  }

  /** The commands of this step so far. */
  get issued(): readonly StepCommand[] {
    return this.#commands.filter((command) => command.type !== 'wait');
  }

  take(input: MachineInput): void {
    const isWake = input.type === this.#wakeEvent;
    this.#stampUs = input.mono;
    this.isBlocked = this.drive.isBlocked = false;
    // The model checker fires timers with its clock at 0.
    this.clock.set(input, isWake && this.#wakeUs < Infinity ? this.#wakeUs : 0);
    if (isWake) this.#wakeUs = Infinity;
    else this.#handle(input);
  }

  #handle(input: MachineInput): void {
    switch (input.type) {
      case 'restored': {
        const word = expand(input.dice, 'program');
        this.#seed = `${this.identity.self} ${this.identity.incarnation} ${word(0)} ${word(1)}`;
        this.nameService.fault = input['dns'] as DnsFault | undefined;
        this.tcp.isSameBoot = input['isSameBoot'] === true;
        return this.drive.take(input);
      }
      case 'dnsChanged':
        this.nameService.fault = input['dns'] as DnsFault | undefined;
        return;
      case 'diskChanged':
      case 'saved':
      case 'saveFailed':
        return this.drive.take(input);
      case 'leaving':
      case 'operation':
        return;
      case 'linkDown':
        return this.tcp.linkDown(
          input['peer'] as NodeId,
          input['reason'] as string,
          input['since'] as Micros | undefined,
        );
      case 'sendRefused':
        if (isPacketKind(input['kind'] as string)) return this.udp.refused(input['reason'] as string);
        return this.tcp.linkDown(input['to'] as NodeId, input['reason'] as string);
      case 'segmentLost':
        return this.tcp.segmentLost(input['connection'] as string);
      case 'Datagram':
      case 'Unreachable':
        return this.udp.receive(input['from'] as NodeId, input['message'] as Packet);
      default:
        return this.tcp.receive(input['from'] as NodeId, input['message'] as Segment);
    }
  }

  /** Does what is due inside the machine. The event loop calls it in each turn. */
  poll(): void {
    this.clock.ringDue();
    this.tcp.poll();
    this.udp.poll();
  }

  /** Whether `poll` has something to do at once. */
  get isBusy(): boolean {
    return this.tcp.isBusy || this.udp.isBusy || this.clock.nextAlarmUs <= this.clock.monoUs;
  }

  /** Releases what a process held when it ended. */
  processEnded(): void {
    this.stdout.flush();
    this.stderr.flush();
    this.tcp.closeAll();
    this.udp.ports.clear();
  }

  /** Gives the commands of a step. `processDueUs` is when the process next needs one. */
  endStep(processDueUs: Micros): readonly MachineCommand[] {
    this.stdout.endStep();
    this.stderr.endStep();
    this.flush();
    this.#issueWait();
    const dueUs = Math.min(processDueUs, this.clock.nextAlarmUs);
    if (dueUs < this.#wakeUs) {
      this.#wakeUs = dueUs;
      const id = this.#wakeEvent;
      this.issue({ type: 'arm', id, event: id, delayUs: Math.max(0, Math.ceil(dueUs - this.#stampUs)) });
    }
    const commands = this.#commands;
    this.#commands = [];
    return commands;
  }
}
