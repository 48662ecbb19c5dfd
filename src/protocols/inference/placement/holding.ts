/**
 * A server measures itself, and then follows the plan: it makes room, fetches, loads, and only then announces a span.
 */
import type { Value } from '../../../kernel/codec.ts';
import type { DeviceReading } from '../../../kernel/device.ts';
import { compareNodeIds } from '../../../kernel/ids.ts';
import { deviceFailed } from '../../../kernel/tasks.ts';
import { spanWeights } from '../../../ml/transformer/manifest.ts';
import type { LoadInput, MeasureInput, MeasureResult } from '../../../ml/transformer/task-inputs.ts';
import { reportAfter } from '../../device-policy/rules.ts';
import { blobsOf, fetchMissing, holdersOf, missingOf } from './fetching.ts';
import { rateMax } from './messages.ts';
import { plannedSpan } from './plans.ts';
import { includes, isSameSpan, layersOf, memoryOf, overlapOf, type Span } from './spans.ts';
import { beatsOf, type Placement, type ServerTurn } from './state.ts';
import { isDoubted, serversOf } from './view.ts';
import { settingsProblem, sizeWords, spanWords } from './words.ts';

const measuredTokens = 16;

function begin(turn: ServerTurn, task: string, input: LoadInput | MeasureInput, span: Span | null): void {
  const key = `placement ${turn.state.tasksBegun}`;
  turn.set({ task: { key, startedAt: turn.now, span }, tasksBegun: turn.state.tasksBegun + 1 });
  turn.commands.push({ type: 'compute', task, key, input });
}

function load(turn: ServerTurn, span: Span | null): void {
  const { manifest, cacheTokens } = turn.state.setup;
  begin(turn, 'inference/load', { span: spanWeights(manifest, span?.from ?? 0, span?.to ?? 0), cacheTokens }, span);
}

function serve(turn: ServerTurn, span: Span | null): void {
  if (isSameSpan(span, turn.state.serving)) return;
  const { costs } = turn.state.setup;
  turn.set({ serving: span });
  turn.observe('layers-served', {
    from: span?.from ?? 0,
    to: span?.to ?? 0,
    layers: costs.count,
    memoryBytes: memoryOf(costs, span),
  });
}

function lowerMemory(turn: ServerTurn, bytes: number): void {
  turn.set({ memoryBytes: Math.min(turn.state.memoryBytes, bytes) });
  if (memoryOf(turn.state.setup.costs, turn.state.serving) <= turn.state.memoryBytes) return;
  serve(turn, null);
  if (turn.state.task === null) load(turn, null);
}

export function readDevice(turn: ServerTurn, reading: DeviceReading): void {
  const {
    setup: { options, costs, self, devicePolicy },
    device,
  } = turn.state;
  const words = turn.state.reading === null ? settingsProblem(options, costs, self, reading.memoryBytes) : null;
  if (words !== null) turn.observe('layers-misconfigured', { server: self, words });
  turn.set({ reading, device: reportAfter(device, reading, devicePolicy) });
  lowerMemory(turn, reading.memoryBytes ?? Infinity);
}

export function finishTask(turn: ServerTurn, result: Value): void {
  const { task, isWarm, flopsPerSecond, memoryBytes, setup } = turn.state;
  turn.set({ task: null, isWarm: true });
  if (flopsPerSecond !== null) {
    if (memoryOf(setup.costs, task!.span) <= memoryBytes) serve(turn, task!.span);
  } else if (isWarm) {
    const rate = (1e6 * (result as MeasureResult).flops) / Math.max(1, turn.now - task!.startedAt);
    turn.set({ flopsPerSecond: Math.min(rateMax, Math.max(1, Math.round(rate))) });
  }
}

/** A server that cannot load a span offers half of that span's memory from then on, so it fails only a few times. */
export function failTask(turn: ServerTurn, reason: string): void {
  const {
    task,
    flopsPerSecond,
    beats,
    setup: { self, costs },
  } = turn.state;
  turn.set({ task: null, restsUntil: reason === deviceFailed ? beats + 1 : 0 });
  if (reason === deviceFailed) return;
  const neededBytes = memoryOf(costs, task!.span);
  const what = flopsPerSecond === null ? 'one block' : `${spanWords(task!.span)} (${sizeWords(neededBytes)})`;
  turn.set({ flopsPerSecond: flopsPerSecond ?? 1 });
  lowerMemory(turn, Math.floor(neededBytes / 2));
  const words = `${self} could not load ${what}: ${reason}. It now offers ${sizeWords(turn.state.memoryBytes)} of memory`;
  turn.observe('layers-not-loaded', { server: self, words });
}

/**
 * Whether the server may stop serving all layers but `kept`. Each needs another holder that stays, or that comes later
 * in id order and so will wait in its turn. If the model has a hole anyway, or the wait is over, it is enough that the
 * weights survive at a source.
 */
function mayLeave(state: Placement, kept: Span | null): boolean {
  const {
    setup: { self, costs, options, hasAllWeights },
    view,
    serving,
    plan,
    beats,
    lateSince,
  } = state;
  const others = serversOf(view).filter((server) => !isDoubted(state, server, view[server]!.offer));
  const holders = (layer: number): string[] => others.filter((server) => includes(view[server]!.offer.serving, layer));
  const isHandedOver = (layer: number): boolean =>
    holders(layer).some((server) => includes(plannedSpan(plan, server), layer) || compareNodeIds(server, self) > 0);
  if (layersOf(serving).every((layer) => includes(kept, layer) || isHandedOver(layer))) return true;
  const hasHole = layersOf({ from: 0, to: costs.count }).some(
    (layer) => !includes(serving, layer) && holders(layer).length === 0,
  );
  const hasWaited = beats - (lateSince[self] ?? beats) > beatsOf(state, options.handOverWithin);
  return (hasHole || hasWaited) && (hasAllWeights || Object.values(view).some(({ offer }) => offer.hasAllWeights));
}

export function dropSparePieces(turn: ServerTurn): void {
  const { setup, serving, pieces, plan, task } = turn.state;
  if (setup.hasAllWeights) return;
  const kept = [serving, task?.span ?? null, plannedSpan(plan, setup.self)]
    .flatMap((span) => blobsOf(turn.state, span))
    .filter(({ blob }) => blob in pieces);
  turn.set({ pieces: Object.fromEntries(kept.map((piece) => [piece.blob, piece])) });
}

/**
 * Takes the next step towards the planned span. The old span is served until the new one is loaded, if memory holds
 * both.
 */
export function followPlan(turn: ServerTurn): void {
  const {
    setup: {
      self,
      costs,
      manifest: { shape, precision },
    },
    task,
    plan,
    serving,
    memoryBytes,
    beats,
    restsUntil,
  } = turn.state;
  if (task !== null || beats < restsUntil) return;
  if (turn.state.flopsPerSecond === null) {
    return begin(turn, 'inference/measure', { shape, precision, tokens: turn.state.isWarm ? measuredTokens : 1 }, null);
  }
  const aim = plannedSpan(plan, self);
  if (isSameSpan(aim, serving)) return;
  const [kept, missing] = [overlapOf(serving, aim), missingOf(turn.state, aim)];
  const hasRoom = memoryOf(costs, serving) + memoryOf(costs, aim) - memoryOf(costs, kept) <= memoryBytes;
  if (hasRoom && missing.length > 0) return fetchMissing(turn, missing);
  if (missing.some((piece) => holdersOf(turn.state, piece).length === 0) || !mayLeave(turn.state, kept)) return;
  // Others must hear at once that it leaves, or they might count on it while it loads.
  serve(turn, kept);
  load(turn, missing.length === 0 ? aim : kept);
}
