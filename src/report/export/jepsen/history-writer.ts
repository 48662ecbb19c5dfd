/** Exports the calls and faults of a run as a history of Jepsen: one EDN map in each line, like its history.edn. */
import { clientOf, isProbe } from '../../../faults/calls/plan.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import type { Micros } from '../../../kernel/time.ts';
import { fromPlain } from '../../../kernel/values/rich-values.ts';
import { Output } from '../../../platform/output.ts';
import type { RunAbout } from '../run-about.ts';
import type { FormatWriter, Strike, TracedEvent, TracedObservation, TracedStep } from '../traced-steps.ts';
import { inputOfCall } from './choose-model.ts';
import { Keyword, toEdn } from './edn.ts';
import { Translation, type Completion, type Invocation, type TranslationPlan } from './translation.ts';

interface PendingCall {
  readonly invocation: Invocation;
  readonly client: string;
  readonly process: number;
  readonly node: NodeId;
}

const nanosPerMicro = 1_000n;

/** Writes the format `jepsen`. */
export class JepsenWriter implements FormatWriter {
  readonly output = new Output();
  readonly #translation: Translation;
  readonly #faultKinds: ReadonlyMap<string, string>;
  readonly #pending = new Map<string, PendingCall>();
  /** The process of each client that is between two calls. One that is left with an open call is never used again. */
  readonly #idleProcesses = new Map<string, number>();
  /** A fault that hits many messages is written once for each node. */
  readonly #writtenHits = new Set<string>();
  readonly #startedNodes = new Set<NodeId>();
  /** Jepsen takes an item for lost if it is added after the final read, as the probes of `recovers` do. */
  readonly #omitsProbes: boolean;
  #processCount = 0;
  #index = 0;
  #nowUs: Micros = 0;

  constructor({ scenario }: RunAbout, plan: TranslationPlan) {
    this.#translation = new Translation(plan);
    this.#omitsProbes = plan.model === 'set' || plan.model === 'queue';
    this.#faultKinds = new Map(scenario.faults.map(({ id, effect }) => [id, effect.kind]));
  }

  add(event: TracedEvent): void {
    if (event.kind === 'step') return this.#noteStart(event);
    this.#nowUs = Math.max(this.#nowUs, event.at);
    if (event.kind === 'hit') this.#writeHit(event);
    if (event.kind !== 'observation') return;

    const { name } = event;
    if (name === 'world-operation-called') this.#invoke(event);
    else if (name === 'world-operation-ended') this.#complete(event);
    else if (name === 'world-healed') this.#writeNemesis('heal', {});
  }

  end(): void {
    for (const id of this.#pending.keys()) this.#writeCompletion(id, { type: 'info' }, 'runEnded');
  }

  #invoke({ name: kind, node, data }: TracedObservation): void {
    if (this.#omitsProbes && isProbe(String(data['call']))) return;
    const input = inputOfCall({ kind, data });
    const invocation = input && this.#translation.invoke(String(data['name']), input);
    if (invocation === undefined) return;

    const call = String(data['call']);
    const client = clientOf(call);
    const process = this.#idleProcesses.get(client) ?? this.#processCount;
    if (!this.#idleProcesses.delete(client)) this.#processCount += 1;
    this.#pending.set(call, { invocation, client, process, node });
    this.#writeLine('invoke', process, invocation.f, { value: invocation.value, node, call });
  }

  #complete({ data: { call, outcome, result = null, reason } }: TracedObservation): void {
    const id = String(call);
    const invocation = this.#pending.get(id)?.invocation;
    if (invocation === undefined) return;
    if (outcome === 'answered') this.#writeCompletion(id, invocation.complete(fromPlain(result)));
    else this.#writeCompletion(id, { type: outcome === 'declined' ? 'fail' : 'info' }, String(reason));
  }

  #writeCompletion(call: string, completion: Completion, error?: string): void {
    const { invocation, client, process, node } = this.#pending.get(call)!;
    const { type, value = invocation.value } = completion;
    this.#pending.delete(call);
    if (type !== 'info') this.#idleProcesses.set(client, process);
    this.#writeLine(type, process, invocation.f, { value, node, call, ...(error !== undefined && { error }) });
  }

  #noteStart({ event, mark: { at, node } }: TracedStep): void {
    if (event.type !== 'restored') return;
    this.#nowUs = Math.max(this.#nowUs, at);
    if (this.#startedNodes.has(node)) this.#writeNemesis('start', { node });
    this.#startedNodes.add(node);
  }

  #writeHit({ node, words: [fault, what] }: Strike): void {
    const hit = `${node} ${fault}`;
    if (this.#writtenHits.has(hit)) return;
    this.#writtenHits.add(hit);
    this.#writeNemesis(this.#faultKinds.get(fault) ?? what, { node, fault });
  }

  /** Jepsen logs an act of its nemesis twice: when it begins and ends. With a nil value, it is an empty transaction. */
  #writeNemesis(f: string, details: object): void {
    const nemesis = new Keyword('nemesis');
    this.#writeLine('info', nemesis, f, { value: null, ...details });
    this.#writeLine('info', nemesis, f, { value: null, ...details });
  }

  #writeLine(type: string, process: number | Keyword, f: string, rest: object): void {
    const time = BigInt(Math.round(this.#nowUs)) * nanosPerMicro;
    const entry = { index: this.#index, time, type: new Keyword(type), process, f: new Keyword(f), ...rest };
    this.output.text(`${toEdn(entry)}\n`);
    this.#index += 1;
  }
}
