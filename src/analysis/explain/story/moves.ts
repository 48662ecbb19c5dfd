/** Follows disputed values through a run: the steps at which a field of a node, or its disk, gains or loses one. */
import type { Change } from './changes.ts';
import { leavesOfChange, type Disputed, type DisputedValue } from './disputed.ts';
import { mainPlacesLeft, type ValueStep } from './main-places.ts';
import { leavesOf } from './sketches.ts';
import type { FullStep } from './step-watch.ts';

export interface Move {
  readonly step: FullStep;
  readonly value: DisputedValue;
  readonly verb: 'creates' | 'stores' | 'saves' | 'overwrites' | 'drops' | 'loses';
  /** Whether the node had the value nowhere before, or has it nowhere now. */
  readonly isWhole: boolean;
  /** The fields of the state that the value entered or left. */
  readonly fields: readonly string[];
  /** The main place that the value left (main-places.ts), if the node keeps a copy elsewhere. */
  readonly from?: string;
}

/** Whether a move is more than one between the fields of a node. */
export const isMajor = ({ isWhole, verb, from }: Pick<Move, 'isWhole' | 'verb' | 'from'>): boolean =>
  isWhole || from !== undefined || verb === 'overwrites' || verb === 'loses';

/** Whether a move gives its node the value. */
export const isGain = ({ verb }: Move): boolean => verb === 'creates' || verb === 'stores' || verb === 'saves';

/** No field has this name. */
const disk = '';

/** Several nodes may come to the same small number, each by itself. */
export const isCounter = ({ names, fields }: DisputedValue): boolean => names !== null && fields === undefined;

/** What a step did with a value, and its move if it has one. */
type Handling = ValueStep &
  Pick<Move, 'step' | 'value'> & { readonly move: Pick<Move, 'verb' | 'isWhole'> | undefined };

export function movesOf(steps: Iterable<FullStep>, disputed: Disputed): Move[] {
  const moves: Move[] = [];
  const handlings: Handling[] = [];
  /** By node and value: how often each field holds it. */
  const holdings = new Map<string, Map<string, number>>();
  const seen = new Set<DisputedValue>();
  for (const step of steps) {
    const given = disputed.among(leavesOf(step.input.fields));
    for (const value of given) seen.add(value);
    for (const [value, shifts] of Map.groupBy(shiftsOf(step, disputed), (shift) => shift.value)) {
      const key = `${step.node} ${value.words}`;
      const held = holdings.get(key) ?? new Map<string, number>();
      holdings.set(key, held);
      const move = moveOf(step, shifts, held);
      const inMemory = shifts.filter(({ field }) => field !== disk).map(({ change: { path }, by }) => ({ path, by }));
      if (!isCounter(value)) handlings.push({ step, value, move, node: step.node, shifts: inMemory });
      if (move === undefined) continue;
      const isCreated =
        move.verb === 'stores' && move.isWhole && !given.includes(value) && (isCounter(value) || !seen.has(value));
      moves.push({
        step,
        value,
        fields: shifts.map(({ field }) => field),
        ...move,
        ...(isCreated && { verb: 'creates' }),
      });
      seen.add(value);
    }
    for (const value of disputed.among(step.sent.flatMap(({ fields }) => leavesOf(fields)))) {
      if (!seen.has(value)) moves.push({ step, value, fields: [], verb: 'creates', isWhole: true });
      seen.add(value);
    }
  }
  const drops = [...Map.groupBy(handlings, ({ value }) => value).values()].flatMap(dropsBesideCopies);
  return [...moves, ...drops].sort((a, b) => a.step.sequence - b.step.sequence);
}

/** The steps at which one value left its main place, and which no major move tells. */
function dropsBesideCopies(handlings: readonly Handling[]): Move[] {
  const places = mainPlacesLeft(handlings);
  return handlings.flatMap(({ step, value, move }, index): Move[] => {
    const from = places[index];
    if (from === undefined || (move !== undefined && isMajor(move))) return [];
    return [{ step, value, from, verb: step.isRestart ? 'loses' : 'drops', isWhole: false, fields: [] }];
  });
}

/** One occurrence of a value that comes into a field, or leaves it. */
type Shift = { readonly value: DisputedValue; readonly field: string; readonly by: number; readonly change: Change };

function shiftsOf({ changes, saves }: FullStep, disputed: Disputed): Shift[] {
  const listShiftsOfChange = (change: Change, field: string): Shift[] => [
    ...disputed.among(leavesOfChange(change, 'before')).map((value) => ({ value, field, by: -1, change })),
    ...disputed.among(leavesOfChange(change, 'after')).map((value) => ({ value, field, by: 1, change })),
  ];
  return [
    ...changes.flatMap((change) => listShiftsOfChange(change, String(change.path[0]))),
    ...saves.flatMap((save) => listShiftsOfChange(save, disk)),
  ];
}

/** Applies the shifts of one value to `held`. Undefined if the same fields hold the value afterwards. */
function moveOf(
  step: FullStep,
  shifts: readonly Shift[],
  held: Map<string, number>,
): Pick<Move, 'verb' | 'isWhole'> | undefined {
  const isInMemory = (): boolean => held.size > Number(held.has(disk));
  const wasHeld = isInMemory();
  const gained: string[] = [];
  const lost: Shift[] = [];
  for (const [field, ofField] of Map.groupBy(shifts, (shift) => shift.field)) {
    const net = ofField.reduce((sum, { by }) => sum + by, 0);
    const count = (held.get(field) ?? 0) + net;
    if (net > 0 && !held.has(field)) gained.push(field);
    if (net < 0 && count <= 0) lost.push(ofField[0]!);
    if (count > 0) held.set(field, count);
    else held.delete(field);
  }
  if (gained.some((field) => field !== disk)) return { verb: 'stores', isWhole: !wasHeld };
  if (gained.length > 0) return { verb: 'saves', isWhole: !wasHeld };
  if (lost.length === 0) return undefined;
  const isWhole = !isInMemory();
  if (step.isRestart) {
    return isWhole || lost.some(({ field }) => field === disk) ? { verb: 'loses', isWhole } : undefined;
  }
  if (lost.every(({ field }) => field === disk)) return { verb: 'drops', isWhole: false };
  const isReplaced = lost.some(
    ({ change: { before, after } }) => (after ?? null) !== null && leavesOf(after).length >= leavesOf(before).length,
  );
  return { verb: isReplaced ? 'overwrites' : 'drops', isWhole };
}
