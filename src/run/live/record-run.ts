/**
 * Makes the recording of a live run, from which the simulator re-creates it, out of the journals of its nodes.
 *
 * The journals are folded on the way, so that what they lack is known too: a killed node may have issued commands that
 * it had no time to journal.
 */
import { join } from 'node:path';
import { faultKindNamed } from '../../faults/registry.ts';
import type { Frame } from '../../host/frames.ts';
import type { NodeSpecification } from '../../host/node.ts';
import type { TraceRecord } from '../../judge/trace-reader.ts';
import { assert } from '../../kernel/assert.ts';
import type { Message } from '../../kernel/contract.ts';
import { seedKey } from '../../kernel/draws.ts';
import type { NodeId } from '../../kernel/ids.ts';
import type { Micros } from '../../kernel/time.ts';
import { mergedJournals, type PlacedEntry } from '../../live/node/storage/merged-journals.ts';
import { sha256Node } from '../../platform/sha256.ts';
import type { ResolvedScenario } from '../../scenario/resolved.ts';
import { sourceOfFrame, type RecordedLife, type Recording } from '../../simulator/playback/recording.ts';
import type { OpenRun } from '../folder/open.ts';
import { nodesFolder } from '../folder/place.ts';
import { FoldedRun, type HearCommandOf } from './folded-run.ts';
import { recordedCalls, type RecordedCall, type TakenCall } from './recorded-calls.ts';
import { LifeInRecording } from './recorded-life.ts';

/** An incarnation that was killed, and the moment at which the next one began. */
export interface Death {
  readonly node: NodeId;
  readonly at: Micros;
  readonly how: 'kill' | 'powerOff';
  /** The fault that did it; empty where none did. */
  readonly fault: string;
  readonly restartAt: Micros | undefined;
}

type Kill = Pick<Death, 'at' | 'how' | 'fault'>;

export interface RecordedRun {
  readonly recording: Recording;
  readonly deaths: readonly Death[];
  readonly calls: readonly RecordedCall[];
}

interface Underway {
  readonly to: NodeId;
  readonly at: Micros;
  readonly message: Message;
}

/** Reads a stored live run that replays. */
export function recordRun(
  stored: OpenRun,
  { seed, salt }: ResolvedScenario,
  cast: ReadonlyMap<NodeId, NodeSpecification>,
): RecordedRun {
  const maker = new RecordingMaker();
  const folded = new FoldedRun(cast, seedKey(seed, salt), sha256Node, maker.hear);
  for (const placed of mergedJournals(join(stored.path, nodesFolder))) {
    maker.enter(placed);
    const difference = folded.take(placed);
    assert(difference === undefined, () => `a journal that was folded before does not fold again: ${difference}`);
    maker.take(placed, folded);
  }
  return { ...maker.finish(killsOf(stored)), calls: recordedCalls(maker.calls, stored, maker.lastAt) };
}

/** When, how and for which fault incarnations were killed, as the run noted it. */
function killsOf({ observations, trace }: OpenRun): ReadonlyMap<string, Kill> {
  const kills = new Map<string, Kill>();
  const hits: TraceRecord[] = [];
  for (const record of trace?.reader.records() ?? []) {
    if (record.kind === 'faultHit' && faultKindNamed((record.value as string[])[1]!)?.endsLives === true) {
      hits.push(record);
    }
  }
  for (const { at, node, value } of observations?.reader.records() ?? []) {
    const [kind, data] = value as unknown as [string, { incarnation: number; how: Death['how'] }];
    if (kind !== 'world-killed') continue;
    // A fault counts its hit when it strikes, and the node is dead a moment later.
    const hit = hits.findLast((one) => one.node === node && one.at <= at);
    kills.set(`${node}#${data.incarnation}`, {
      at,
      how: data.how,
      fault: (hit?.value as string[] | undefined)?.[0] ?? '',
    });
  }
  return kills;
}

class RecordingMaker {
  readonly calls: TakenCall[] = [];
  readonly #lives = new Map<string, LifeInRecording>();
  readonly #latest = new Map<NodeId, LifeInRecording>();
  /** Frames that no node has received yet, by their source. */
  readonly #sent = new Map<string, Underway>();

  get lastAt(): Micros {
    return Math.max(0, ...Array.from(this.#latest.values(), ({ lastAt }) => lastAt));
  }

  /** An entry is about to be folded. */
  enter({ node, incarnation, entry }: PlacedEntry): void {
    if (entry.entry === 'life') {
      const life = new LifeInRecording(node, incarnation, this.#latest.get(node));
      this.#lives.set(`${node}#${incarnation}`, life);
      this.#latest.set(node, life);
    }
    const life = this.#lives.get(`${node}#${incarnation}`);
    if (life === undefined) return;
    if (entry.entry === 'input') life.enter(entry.at);
    else life.lastAt = Math.max(life.lastAt, entry.at);
  }

  /** Handles a command of the step being folded. */
  readonly hear: HearCommandOf = ({ node, incarnation }, command, generation, frame) => {
    const life = this.#lives.get(`${node}#${incarnation}`)!;
    if (frame === undefined) life.hear(command, generation);
    else this.#send(frame, life.lastAt);
  };

  #send(frame: Frame, at: Micros): void {
    this.#sent.set(sourceOfFrame(frame), { to: frame.to, at, message: frame.message });
  }

  /** An entry was folded. */
  take(placed: PlacedEntry, folded: FoldedRun): void {
    const { node, incarnation, entry } = placed;
    const life = this.#lives.get(`${node}#${incarnation}`)!;
    if (entry.entry === 'end') life.end = entry.how;
    if (entry.entry !== 'input') return;
    const { event } = entry.input;
    if (event.type === 'operation') this.calls.push({ node, at: life.lastAt, event });
    const kind = (event['message'] as Message | undefined)?.kind;
    const source =
      entry.frame === undefined
        ? ''
        : sourceOfFrame({ ...entry.frame, from: event['from'] as NodeId, to: node, kind: kind! });
    life.take(entry, folded.lifeOf(placed)?.fired, this.#sent.get(source)?.message);
    this.#sent.delete(source);
  }

  finish(kills: ReadonlyMap<string, Kill>): Omit<RecordedRun, 'calls'> {
    const deaths: Death[] = [];
    const lives: RecordedLife[] = [];
    for (const [name, life] of this.#lives) {
      const next = this.#lives.get(`${life.node}#${life.incarnation + 1}`);
      const kill = kills.get(name);
      // Nothing that a node wrote came after its death, even if the fault injector noted an earlier moment.
      const diedAt = Math.max(kill?.at ?? 0, life.lastAt + 1);
      const until = life.end === 'finished' ? life.inputs.at(-1)!.at : life.end === '' ? diedAt : life.lastAt;
      const { how = 'kill', fault = '' } = kill ?? {};
      if (life.end === '') deaths.push({ node: life.node, at: until, how, fault, restartAt: next?.start });
      lives.push(life.recorded(until, next?.restored));
    }
    deaths.sort((left, right) => left.at - right.at);
    return { recording: { format: 1, ...this.#withUnheardFrames(lives) }, deaths };
  }

  /**
   * A frame that no node received was under way to the incarnation that lived when it was sent; without one it is lost.
   */
  #withUnheardFrames(lives: readonly RecordedLife[]): Pick<Recording, 'lives' | 'lost'> {
    const lost: string[] = [];
    const unheard = new Map(lives.map((life) => [life, [...life.unheard]]));
    for (const [source, { to, at }] of this.#sent) {
      const life = lives.find(
        ({ node, inputs, until }) => node === to && (inputs[0]?.at ?? until) <= at && at <= until,
      );
      if (life === undefined) lost.push(source);
      else unheard.get(life)!.push({ source, occurrence: 0, until: life.until });
    }
    return { lives: [...unheard].map(([life, all]) => ({ ...life, unheard: all })), lost };
  }
}
