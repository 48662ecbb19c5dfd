/**
 * Starts and stops the incarnations of one live actor. Nodes of a roster, peers and the ends of tunnels all run here.
 *
 * The caller says how an incarnation begins, so this knows no scenario, folder or transport.
 */
import type { OperationOutcome } from '../../../host/operations.ts';
import { assert } from '../../../kernel/assert.ts';
import type { ValueMap } from '../../../kernel/codec.ts';
import type { NodeStatus } from '../../node/control/answers.ts';
import type { LiveNode } from '../../node/host/live-node.ts';
import type { NodeReport } from '../../node/host/orders.ts';
import type { NodeEnd } from '../node-end.ts';
import { Changes } from './changes.ts';

/** Receives the reports of one incarnation. */
export type Report = (report: NodeReport) => void;

/** How the incarnations of an actor begin and end. */
export interface SupervisorOptions<Incarnation> {
  /** If it rejects, it leaves nothing open. */
  readonly begin: (report: Report) => Promise<Incarnation>;
  /** Closes what `begin` has opened, after the actor's end. */
  readonly release?: (incarnation: Incarnation) => void;
  /** With `stay`, a finished actor rests until `start` is called. With `demand`, it also rests at first. */
  readonly start?: 'now' | 'stay' | 'demand';
  readonly rested?: () => void;
}

/** An actor that runs until it is stopped. */
export interface Launched {
  /** Rejects if the actor crashes, or a later incarnation cannot begin. */
  readonly failure: Promise<never>;
  readonly stop: () => Promise<void>;
}

/** Runs one incarnation of an actor at a time. */
export class Supervisor<Incarnation extends { readonly node: LiveNode }> {
  readonly #options: SupervisorOptions<Incarnation>;
  readonly #changes = new Changes();
  #phase: NodeStatus['phase'] = 'starting';
  #current: Incarnation | undefined;
  #isNextWanted: boolean;

  constructor(options: SupervisorOptions<Incarnation>) {
    this.#options = options;
    this.#isNextWanted = options.start !== 'demand';
    if (!this.#isNextWanted) this.#phase = 'resting';
  }

  get phase(): NodeStatus['phase'] {
    return this.#phase;
  }

  /** Undefined until an incarnation has begun, and after its end. */
  get current(): Incarnation | undefined {
    return this.#current;
  }

  /** The current incarnation, while it takes operations. */
  get living(): Incarnation | undefined {
    return this.#current?.node.hasEnded === false ? this.#current : undefined;
  }

  /** Whether an incarnation runs, or is about to. */
  get isActive(): boolean {
    return this.#phase === 'starting' || this.#phase === 'living';
  }

  /** Runs incarnations until the last one has ended. `signal` shuts down gracefully. Rejects as `begin` does. */
  async run(signal: AbortSignal): Promise<NodeEnd> {
    assert(this.#phase !== 'ended', 'a supervisor runs once');
    const { start = 'now' } = this.#options;
    try {
      for (;;) {
        if (!this.#isNextWanted) await this.#rest(signal);
        if (!this.#isNextWanted) return { how: 'stopped', words: '' };

        const end = await this.#runIncarnation(signal);
        if (signal.aborted || end.how === 'crashed') return end;
        if (start === 'now' && !this.#isNextWanted) return end;
      }
    } finally {
      this.#enter('ended');
    }
  }

  /** Calls `run`, and resolves once the first incarnation has begun. Rejects as `begin` does. */
  async launch(crashOf: (words: string) => Error): Promise<Launched> {
    const stopping = new AbortController();
    const { promise: failure, reject } = Promise.withResolvers<never>();
    failure.catch(() => {}); // The caller may begin to wait only later.
    const ended = this.run(stopping.signal).then(({ how, words }) => {
      if (how === 'crashed') reject(crashOf(words));
    }, reject);

    await this.running();
    if (this.#phase === 'ended') await Promise.race([failure, ended]);
    const stop = (): Promise<void> => {
      stopping.abort();
      return ended;
    };
    return { failure, stop };
  }

  /** Begins a new incarnation, after stopping the current one. */
  start(): void {
    this.#isNextWanted = true;
    if (this.#phase === 'resting') this.#enter('starting');
    void this.#current?.node.stop();
  }

  /** Like `start`, but an actor that rests goes on resting. */
  restart(): void {
    if (this.isActive) this.start();
  }

  /** Calls `restart`, and resolves when the next incarnation runs, or when none will. */
  async restartAndWait(): Promise<void> {
    const earlier = this.#current;
    this.restart();
    while (this.isActive && (this.living === undefined || this.living === earlier)) await this.#changes.next();
  }

  /** Waits through a start or a restart. Undefined if the actor rests or has ended, or if the signal fires first. */
  async running(signal?: AbortSignal): Promise<Incarnation | undefined> {
    while (this.isActive) {
      if (signal?.aborted === true) break;
      if (this.living !== undefined) return this.living;
      await this.#changes.next(signal);
    }
    return undefined;
  }

  /** Gives an operation to the actor. During a restart, the next incarnation gets it. */
  async operate(
    name: string,
    input: ValueMap,
    privateFields: readonly string[],
    signal?: AbortSignal,
  ): Promise<OperationOutcome> {
    const incarnation = this.living ?? (await this.running(signal));
    if (incarnation === undefined) return { declined: this.isActive ? 'aborted' : 'nodeStopped' };
    return incarnation.node.operate(name, input, privateFields, signal);
  }

  #enter(phase: NodeStatus['phase']): void {
    this.#phase = phase;
    this.#changes.announce();
  }

  async #rest(signal: AbortSignal): Promise<void> {
    this.#enter('resting');
    this.#options.rested?.();
    while (!this.#isNextWanted && !signal.aborted) await this.#changes.next(signal);
  }

  async #runIncarnation(signal: AbortSignal): Promise<NodeEnd> {
    this.#isNextWanted = false;
    this.#enter('starting');
    const ended = Promise.withResolvers<NodeEnd>();
    const incarnation = await this.#options.begin((report) => {
      if (report.kind !== 'ended') return;
      const { kind: _, ...end } = report;
      ended.resolve(end);
    });
    this.#current = incarnation;
    this.#enter('living');

    const stop = (): void => void incarnation.node.stop();
    signal.addEventListener('abort', stop, { once: true });
    // A request may have arrived while the incarnation began.
    if (signal.aborted || this.#isNextWanted) stop();
    const end = await ended.promise;

    signal.removeEventListener('abort', stop);
    this.#current = undefined;
    this.#options.release?.(incarnation);
    return end;
  }
}
