/**
 * Finds the messages and answers that left a node before its disk had what they relied on.
 *
 * Many protocols rightly send while they save. So a send is told only if a restart then lost the unsaved data.
 */
import { endedKind } from '../../../faults/calls/plan.ts';
import type { Value } from '../../../kernel/codec.ts';
import { isRecord } from '../../../kernel/values/rich-values.ts';
import { leavesOfChange } from './disputed.ts';
import type { ValueHistory } from './ignored-arrivals.ts';
import type { StepRemark } from './moments.ts';
import { isGain, type Move } from './moves.ts';
import { formatShortList } from './step-moments.ts';
import type { FullStep, Said } from './step-watch.ts';

/** The sends that are told for one lost value, or for the other losses of one restart. */
const remarksMax = 2;

const readField = ({ fields }: Said, name: string): Value | undefined => (isRecord(fields) ? fields[name] : undefined);

/** The messages and the answers of a step. */
const listOutputs = ({ sent, observed }: FullStep): Said[] => [
  ...observed.filter((one) => one.kind === endedKind && readField(one, 'outcome') === 'answered'),
  ...sent,
];

/** `ANSWERS and SENDS Copy`. */
function describeOutputs(outputs: readonly Said[]): string {
  const kinds = outputs.map(({ kind }) => kind).filter((kind) => kind !== endedKind);
  const answers = kinds.length < outputs.length ? ['ANSWERS'] : [];
  return [...answers, ...(kinds.length > 0 ? [`SENDS ${formatShortList(kinds)}`] : [])].join(' and ');
}

/** Remarks on the early sends before each restart. `blamed` are the restarts after faults that the failure needs. */
export function findEarlySends(history: ValueHistory, blamed: ReadonlySet<FullStep>): StepRemark[] {
  const { steps, moves } = history;
  const losses = Map.groupBy(
    moves.filter(({ verb }) => verb === 'loses'),
    ({ step }) => step,
  );
  const saved = steps.flatMap(({ saves }) => saves);
  const savedNames = new Set(
    saved.flatMap((save) => [String(save.path[0]), ...leavesOfChange(save, 'after').map(({ name }) => name)]),
  );

  return steps
    .filter((step) => blamed.has(step))
    .flatMap((restart) => {
      const earlier = steps.filter(({ node, sequence }) => node === restart.node && sequence < restart.sequence);
      const previousRestart = earlier.findLastIndex(({ isRestart }) => isRestart);
      const incarnation = earlier.slice(Math.max(0, previousRestart));

      const lostValueRemarks = (losses.get(restart) ?? []).flatMap((loss) =>
        remarkOnLostValue(loss, incarnation, history),
      );
      if (lostValueRemarks.length > 0) return lostValueRemarks;
      const lostSaveRemarks = remarkOnLostSaves(restart, incarnation);
      return lostSaveRemarks.length > 0 ? lostSaveRemarks : remarkOnLostFields(restart, incarnation, savedNames);
    });
}

/** The outputs of the step that stored a lost value, and later ones that carry it or answer the call that brought it. */
function remarkOnLostValue({ value }: Move, incarnation: readonly FullStep[], history: ValueHistory): StepRemark[] {
  const hasValue = ({ fields }: Said): boolean => history.disputed.within(fields).includes(value);
  const gain = history.moves.findLast(
    (move) => move.value === value && isGain(move) && move.isWhole && incarnation.includes(move.step),
  );
  if (gain === undefined || gain.step.isRestart) return [];

  // If the value did reach the disk, the cause of its loss is another one.
  const since = incarnation.slice(incarnation.indexOf(gain.step));
  const finishedSaves = since.flatMap(({ saves, unfinishedSaves }) => (unfinishedSaves === 0 ? saves : []));
  if (history.disputed.among(finishedSaves.flatMap((save) => leavesOfChange(save, 'after'))).includes(value)) return [];

  const calls = new Set(
    incarnation
      .filter(({ input }) => input.kind === 'operation' && hasValue(input))
      .map(({ input }) => readField(input, 'call')),
  );
  const reliesOnValue = (output: Said): boolean =>
    hasValue(output) || (output.kind === endedKind && calls.has(readField(output, 'call')));

  const remarks = since.flatMap((step): StepRemark[] => {
    const outputs = listOutputs(step).filter((output) => step === gain.step || reliesOnValue(output));
    if (outputs.length === 0) return [];
    return [
      { sequence: step.sequence, reason: 'value', words: `${describeOutputs(outputs)} before ${value.words} is saved` },
    ];
  });
  return Array.from(Map.groupBy(remarks, ({ words }) => words).values(), (alike) => alike[0]!).slice(0, remarksMax);
}

/** The outputs of the steps whose own saves the disk has lost. */
function remarkOnLostSaves(restart: FullStep, incarnation: readonly FullStep[]): StepRemark[] {
  const lostKeys = new Set(restart.saves.map(({ path }) => String(path[0])));

  return incarnation
    .filter(({ unfinishedSaves }) => unfinishedSaves > 0)
    .flatMap((step) =>
      remarkOnOutputs(
        step,
        step.saves.map(({ path }) => String(path[0])).filter((key) => lostKeys.has(key)),
      ),
    )
    .slice(-remarksMax);
}

/** The outputs of the steps since the last save that changed a lost field, if nodes do save a field of that name. */
function remarkOnLostFields(
  restart: FullStep,
  incarnation: readonly FullStep[],
  savedNames: ReadonlySet<string>,
): StepRemark[] {
  const listFields = ({ changes }: FullStep): string[] => changes.map(({ path }) => String(path[0]));
  const lostFields = new Set(listFields(restart).filter((field) => savedNames.has(field)));
  const lastSave = incarnation.findLastIndex(({ saves, unfinishedSaves }) => saves.length > 0 && unfinishedSaves === 0);

  return incarnation
    .slice(lastSave + 1)
    .flatMap((step) =>
      remarkOnOutputs(
        step,
        listFields(step).filter((field) => lostFields.has(field)),
      ),
    )
    .slice(-remarksMax);
}

function remarkOnOutputs(step: FullStep, unsaved: readonly string[]): StepRemark[] {
  const outputs = listOutputs(step);
  // What a node sends upon an answer of its disk has waited for that answer.
  const hasWaited = step.input.kind === 'saved' || step.input.kind === 'restored';
  if (outputs.length === 0 || unsaved.length === 0 || hasWaited) return [];

  return [
    {
      sequence: step.sequence,
      reason: 'value',
      words: `${describeOutputs(outputs)} before its save of ${formatShortList(unsaved)}`,
    },
  ];
}
