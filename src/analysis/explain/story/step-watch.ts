/** Notes what each step in a window of a run got, changed, saved, sent and observed. */
import { calledKind, endedKind } from '../../../faults/calls/plan.ts';
import type { HostedCommand } from '../../../host/stepper/stepper.ts';
import type { Value, ValueMap } from '../../../kernel/codec.ts';
import type { Input, InputEvent } from '../../../kernel/contract.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import type { Observation } from '../../../kernel/properties.ts';
import { listRecordChanges } from '../../../kernel/storage/saves.ts';
import type { Micros } from '../../../kernel/time.ts';
import { isRecord } from '../../../kernel/values/rich-values.ts';
import { isWorldKind } from '../../../kernel/verdicts/world-kinds.ts';
import { spanOf, type Traffic } from '../../../programs/wire/traffic.ts';
import type { NodeMemory } from '../../../simulator/watching/recorder.ts';
import { inputWords, payloadLettersMax } from '../step-words.ts';
import { changesBetween, stateOf, type Change } from './changes.ts';
import { sketchOf } from './sketches.ts';

/** A message or an observation, with a sketch of its fields. */
export type Said = { readonly kind: string; readonly fields: Value };

export interface FullStep {
  readonly sequence: number;
  readonly at: Micros;
  readonly node: NodeId;
  readonly input: Said;
  /** The sender of a message; otherwise null. */
  readonly from: NodeId | null;
  /** Whether the message came sealed in a session of the vault. */
  readonly isSealed: boolean;
  /** An input other than a message, as text. */
  readonly words: string;
  /** Whether it reads the disk after a restart. Its changes are then those since the end of the life before. */
  readonly isRestart: boolean;
  readonly changes: Change[];
  /** Changes of records, whose keys begin the paths. At a restart, the changes are the saves that the disk has lost. */
  readonly saves: Change[];
  /** How many of its saves the disk has not confirmed. */
  unfinishedSaves: number;
  readonly sent: (Said & { readonly to: NodeId })[];
  readonly observed: Said[];
}

/** Whether a step changed, saved or observed anything. */
export const hasEffect = ({ changes, saves, observed }: FullStep): boolean =>
  changes.length + saves.length + observed.length > 0;

/** The length of the window, in records of the trace. A step has about four. */
export const windowRecords = 100_000;
/** Messages, observations or records of one step. */
const outputsMax = 32;

interface WatchedNode {
  readonly memory: NodeMemory;
  /** Undefined before the node's first step in the window. */
  state?: ValueMap | undefined;
  /** Sketches of the records that it has saved. */
  readonly disk: Map<string, Value | undefined>;
  /** The saves that its disk has yet to answer, oldest first. */
  saving: { readonly key: string; readonly ticket: string; readonly step: FullStep }[];
  life: number;
  version: string;
}

/** The bytes of a program can be decoded only after a run. Without its `traffic`, their place stands for them. */
export function messageOf({ kind, ...fields }: ValueMap, traffic?: Traffic): Said {
  const span = spanOf(fields);
  if (span === undefined) return { kind: String(kind), fields: sketchOf(fields) };
  if (traffic === undefined) return { kind: 'bytes', fields: { ...span } };
  return { kind: traffic.describe(span, payloadLettersMax), fields: null };
}

export class StepWatch {
  /** The sequence number with which the window begins. */
  readonly first: number;
  readonly #keyFields: ReadonlySet<string>;
  readonly #traffic: Traffic | undefined;
  readonly #steps: FullStep[] = [];
  readonly #nodes = new Map<NodeId, WatchedNode>();
  /** The step whose changes are not known yet. */
  #open: FullStep | undefined;

  constructor(first: number, keyFields: ReadonlySet<string>, traffic?: Traffic) {
    this.#traffic = traffic;
    this.first = first;
    this.#keyFields = keyFields;
  }

  stepsUpTo(endAt: Micros): FullStep[] {
    this.#close();
    return this.#steps.filter(({ at }) => at <= endAt);
  }

  lifeChanging(memory: NodeMemory): void {
    if (this.#open?.node === memory.id) this.#close();
    const node = this.#nodes.get(memory.id);
    if (node === undefined) this.#nodes.set(memory.id, { memory, disk: new Map(), saving: [], life: 0, version: '' });
    else node.state = currentState(node, this.#traffic) ?? node.state;
  }

  input(sequence: number, at: Micros, id: NodeId, { event }: Input): void {
    this.#close();
    const node = this.#nodes.get(id);
    if (node === undefined) return;
    if (event.type === 'start') {
      node.saving = [];
      node.life = Number(event['incarnation']);
      node.version = 'version' in event ? ` as ${String(event['version'])}` : '';
    }
    if (event.type === 'saved' || event.type === 'saveFailed') finishSave(node, event);
    const isRestart = event.type === 'restored' && node.life > 0;
    if (sequence < this.first || sequence > this.first + windowRecords) return;
    if (event.type !== 'start' && !isRestart) node.state = currentState(node, this.#traffic);
    const from = 'message' in event ? String(event['from']) : null;
    const given = from === null ? inputWords(event, this.#keyFields) : '';
    const words = isRestart ? `restarts${node.version}: ${given}` : given;
    const saves = isRestart ? lostSaves(node, event['records']) : [];
    this.#open = {
      sequence,
      at,
      node: id,
      input: inputOf(event, this.#traffic),
      from,
      words,
      isSealed: 'session' in event,
      isRestart,
      changes: [],
      saves,
      unfinishedSaves: 0,
      sent: [],
      observed: [],
    };
    this.#steps.push(this.#open);
  }

  command(sequence: number, id: NodeId, command: HostedCommand): void {
    const step = this.#steps.at(-1);
    if (step?.sequence !== sequence) return;
    if (command.type === 'send' && step.sent.length < outputsMax) {
      step.sent.push({ ...messageOf(command.message, this.#traffic), to: command.to });
    }
    if (command.type !== 'save') return;
    const { disk, saving } = this.#nodes.get(id)!;
    saving.push({ key: command.key, ticket: command.ticket, step });
    step.unfinishedSaves += 1;
    for (const [key, value] of listRecordChanges(command)) {
      const after = value === null ? undefined : sketchOf(value);
      if (!step.isRestart && step.saves.length < outputsMax) {
        step.saves.push({ path: [key], before: disk.get(key), after });
      }
      disk.set(key, after);
    }
  }

  observed({ sequence, at, node, kind, data }: Observation): void {
    const step = this.#steps.at(-1);
    if (step?.sequence !== sequence || step.node !== node || step.at !== at || kind === calledKind) return;
    if (isWorldKind(kind) && (kind !== endedKind || data['outcome'] === 'unknown')) return;
    if (step.observed.push({ kind, fields: sketchOf(data) }) > outputsMax) step.observed.shift();
  }

  #close(): void {
    const step = this.#open;
    this.#open = undefined;
    if (step === undefined || step.input.kind === 'start') return;
    const node = this.#nodes.get(step.node)!;
    const state = currentState(node, this.#traffic);
    if (state !== undefined && node.state !== undefined) step.changes.push(...changesBetween(node.state, state));
  }
}

/** Handles the disk's answer to a save. A save that failed stays unfinished. */
function finishSave({ saving }: WatchedNode, event: InputEvent): void {
  const place = saving.findIndex(({ key, ticket }) => key === event['key'] && ticket === event['ticket']);
  if (place < 0) return;

  if (event.type === 'saved') saving[place]!.step.unfinishedSaves -= 1;
  saving.splice(place, 1);
}

/** Undefined while the node is down. The summary of a program has its last line, and is masked. */
function currentState({ memory }: WatchedNode, traffic: Traffic | undefined): ValueMap | undefined {
  const [chart] = memory.hosted.charts;
  const state = chart && stateOf(chart);
  return state !== undefined && 'lastLine' in state ? (traffic?.masker.maskValue(state) ?? state) : state;
}

function inputOf(event: InputEvent, traffic: Traffic | undefined): Said {
  const { type, message, id = null, input, records, result } = event;
  if (isRecord(message)) return messageOf(message, traffic);
  if (type === 'operation' && isRecord(input)) return { kind: type, fields: sketchOf({ ...input, call: id }) };
  return { kind: type, fields: sketchOf(records ?? result) };
}

function lostSaves({ disk }: WatchedNode, records: Value | undefined): Change[] {
  if (!isRecord(records)) return [];
  return Array.from(disk).flatMap(([key, before]) => {
    const after = Object.hasOwn(records, key) ? sketchOf(records[key]) : undefined;
    disk.set(key, after);
    return changesBetween({ record: before ?? null }, { record: after ?? null }).length === 0
      ? []
      : { path: [key], before, after };
  });
}
