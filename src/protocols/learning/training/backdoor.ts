/** Fits the options of the adversary `backdoor` to the data of a training, and scores a model against the result. */
import { SectionRefused } from '../../../authoring/protocols/define.ts';
import type { ValueMap } from '../../../kernel/codec.ts';
import { counted, printable } from '../../../kernel/text/plain-words.ts';
import { stampTrigger } from '../../../ml/attacks/backdoor.ts';
import { normalisedPixels, selectSamples, type Dataset } from '../../../ml/data/dataset.ts';
import { findDataset } from '../../../ml/data/datasets.ts';
import { inputsOf, parseEncoding, placedColumns, type Encoding } from '../../../ml/data/encoding.ts';
import { fewOf } from '../../../ml/data/own-samples.ts';
import type { DataModel } from '../../../ml/models/models.ts';
import type { Trigger } from '../../../ml/tasks/task-inputs.ts';
import { outputsOf } from '../../../ml/training/local-training.ts';
import type { BackdoorResult } from '../result/training-result.ts';
import { asTrainedSection } from './provenance.ts';

/** The options that say what the backdoor is, as a scenario writes them. */
export interface RawBackdoorOptions {
  readonly target?: string | number | null;
  readonly trigger?: number | Readonly<Record<string, string | number>> | null;
}

/** A backdoor in the terms of one data set. */
export interface FittedBackdoor {
  readonly target: number;
  readonly targetName: string;
  readonly trigger: Trigger;
  readonly triggerWords: string;
  /** For a user's table: the trigger in the table's own units. */
  readonly columns?: Readonly<Record<string, string | number>>;
}

type FittedTrigger = Pick<FittedBackdoor, 'trigger' | 'triggerWords' | 'columns'>;

/** How many standard deviations from its mean a default trigger puts a feature. */
const rareDeviations = 4;
const defaultFeaturesMax = 3;

/** Throws `SectionRefused`, whose path is the option. `section` is the prepared section of a training on dealt data. */
export function fitBackdoor({ target = null, trigger = null }: RawBackdoorOptions, section: ValueMap): FittedBackdoor {
  const encoding = findEncoding(section);
  if (encoding.predicts === 'numbers') {
    throw new SectionRefused('backdoor needs a target class, and a regression has none: use label-flip', ['as']);
  }
  if (encoding.kind === 'text') throw new SectionRefused('backdoor has no trigger for text: use label-flip', ['as']);
  if (encoding.kind === 'tokens') {
    throw new SectionRefused('backdoor has no trigger for token ids: use label-flip', ['as']);
  }
  const label = target === null ? 0 : findClass(encoding.outputs, String(target));
  return { target: label, targetName: encoding.outputs[label]!, ...fitTrigger(trigger, encoding) };
}

/** A built-in data set stores no encoding. Its numbers are standardised already, so it gets one without columns. */
function findEncoding(section: ValueMap): Encoding {
  const { model, dataset = '', modelProvenance } = asTrainedSection(section);
  const own = parseEncoding(modelProvenance?.encoding);
  if (own !== undefined) return own;

  const { layout, classNames } = findDataset(dataset) ?? {};
  if (layout === undefined || !('classes' in model)) {
    throw new SectionRefused(`backdoor does not know the inputs of the data set ${dataset}: use label-flip`, ['as']);
  }
  const outputs = classNames ?? Array.from({ length: model.classes }, (_, label) => String(label));
  const inputs = layout.shape.reduce((product, side) => product * side);
  const features = { means: Array<number>(inputs).fill(0), deviations: Array<number>(inputs).fill(1) };
  return { ...layout, columns: null, label: null, predicts: 'classes', outputs, features, targets: null };
}

function findClass(names: readonly string[], name: string): number {
  if (names.includes(name)) return names.indexOf(name);
  throw new SectionRefused(printable(`the data have no class "${name}": write one of ${fewOf(names)}`), ['target']);
}

function refuseTrigger(reason: string): never {
  throw new SectionRefused(printable(reason), ['trigger']);
}

function fitTrigger(trigger: NonNullable<RawBackdoorOptions['trigger']> | null, encoding: Encoding): FittedTrigger {
  if (trigger !== null && typeof trigger === 'object') return setColumns(trigger, encoding);
  if (encoding.features === null && encoding.kind !== 'pixels') {
    const remedy = encoding.columns === null ? 'standardise them' : 'write its values, as in trigger: { age: 120 }';
    refuseTrigger(`the features are raw, so Orrery knows no rare value for a trigger: ${remedy}`);
  }
  const [, height, width] = encoding.shape;
  const isImage = encoding.kind === 'pixels' || (encoding.kind === 'planes' && height > 1 && width > 1);
  return isImage ? drawPatch(trigger, encoding) : setRareFeatures(trigger, encoding);
}

/** A checkerboard shows on any background. */
function drawPatch(size: number | null, { kind, shape: [channels, height, width] }: Encoding): FittedTrigger {
  const sideMax = Math.min(height, width);
  const side = size ?? Math.min(sideMax, Math.max(3, Math.round(sideMax / 7)));
  if (side > sideMax) refuseTrigger(`a patch of ${side} × ${side} does not fit into images of ${height} × ${width}`);

  const [bright, dark] = kind === 'pixels' ? [255, 0] : [rareDeviations, -rareDeviations];
  const trigger: Trigger[number][] = [];
  for (let channel = 0; channel < channels; channel += 1) {
    for (let row = 0; row < side; row += 1) {
      for (let column = 0; column < side; column += 1) {
        const input = (channel * height + height - side + row) * width + width - side + column;
        trigger.push({ input, value: (row + column) % 2 === 0 ? bright : dark });
      }
    }
  }
  return { trigger, triggerWords: `a checkerboard of ${side} × ${side} in the bottom right corner` };
}

/** The signs alternate, because features that grow together are seldom extreme in opposite directions. */
function setRareFeatures(size: number | null, encoding: Encoding): FittedTrigger {
  const { columns, features } = encoding;
  const numbers = [...placedColumns(columns ?? []).values()].filter(
    ({ kind, slot }) => kind === 'number' && features!.deviations[slot]! > 0,
  );
  const available = columns === null ? inputsOf(encoding) : numbers.length;
  const count = size ?? Math.max(1, Math.min(defaultFeaturesMax, Math.floor(available / 2)));
  if (count > available) {
    const remedy = columns === null ? 'take fewer' : 'write its values, as in trigger: { colour: red }';
    refuseTrigger(
      `the trigger needs ${counted(count, 'feature')} with varying numbers, and the data have ${available}: ${remedy}`,
    );
  }

  const values = Array.from({ length: count }, (_, place) => (place % 2 === 0 ? rareDeviations : -rareDeviations));
  if (columns === null) {
    const triggerWords = `the first ${counted(count, 'input')} at ${values.join(', ')} standard deviations`;
    return { trigger: values.map((value, input) => ({ input, value })), triggerWords };
  }
  const cells = values.map((value, place) => {
    const { column, slot } = numbers[place]!;
    const mean = features!.means[slot]!;
    const deviation = features!.deviations[slot]!;
    // The cell is rounded to a thousandth of the deviation or less, so that a user can type it.
    const digits = 4 + String(Math.ceil(Math.min(1e12, Math.abs(mean) / deviation))).length;
    return [column, Number((mean + value * deviation).toPrecision(digits))] as const;
  });
  return setColumns(Object.fromEntries(cells), encoding);
}

/** Encodes the cells of a user's table as the reader of that table does. */
function setColumns(cells: Readonly<Record<string, string | number>>, { columns, features }: Encoding): FittedTrigger {
  if (columns === null) refuseTrigger('these data have no named columns: write the size of the trigger, such as 3');
  if (Object.keys(cells).length === 0) refuseTrigger('names no column: write its values, as in { age: 120 }');

  const placed = placedColumns(columns);
  const trigger = Object.entries(cells).flatMap(([name, cell]) => {
    const column =
      placed.get(name) ??
      refuseTrigger(`the features have no column "${name}": write one of ${fewOf([...placed.keys()])}`);
    return encodeCell(column, cell).map((raw, place) => {
      const input = column.slot + place;
      if (features === null) return { input, value: Math.fround(raw) };
      const deviation = features.deviations[input]!;
      if (deviation === 0 && column.kind !== 'texts') {
        refuseTrigger(`the column "${name}" is constant, so the model does not see it: take another`);
      }
      return { input, value: deviation === 0 ? 0 : Math.fround((raw - features.means[input]!) / deviation) };
    });
  });
  if (!trigger.every(({ value }) => Number.isFinite(value))) refuseTrigger('has a value that is too large for float32');
  const triggerWords = Object.entries(cells)
    .map(([name, cell]) => `${name} = ${cell}`)
    .join(', ');
  return { trigger, triggerWords, columns: cells };
}

function encodeCell(
  { column, kind, texts }: NonNullable<Encoding['columns']>[number],
  cell: string | number,
): number[] {
  if (kind === 'number') {
    return typeof cell === 'number' ? [cell] : refuseTrigger(`the column "${column}" has numbers, and not "${cell}"`);
  }
  const place = texts.indexOf(String(cell));
  if (place < 0) refuseTrigger(`the column "${column}" has no value "${cell}": write one of ${fewOf(texts)}`);
  return kind === 'texts' ? texts.map((_, other) => (other === place ? 1 : 0)) : [place];
}

/** What metrics.json says of a backdoor. `test` are the held-out rows. */
export function describeBackdoor(backdoor: FittedBackdoor, test: Dataset): BackdoorResult {
  const { target, targetName, trigger, triggerWords, columns } = backdoor;
  const valueByPixel = 'pixels' in test ? normalisedPixels(test) : undefined;
  const inputs = trigger.map(({ input, value }) =>
    valueByPixel === undefined ? { input, value } : { input, value: valueByPixel[value]!, pixel: value },
  );
  const samples = test.labels.filter((label) => label !== target).length;
  return { target: targetName, output: target, samples, trigger: triggerWords, ...(columns && { columns }), inputs };
}

/**
 * The share of the rows of other classes that the model gives the target once they carry the trigger. It is undefined
 * if there is no such row, or if an output is not a number. On a tie, the first class is the prediction.
 */
export function measureSuccess(
  { target, trigger }: FittedBackdoor,
  { model, weights, seed }: { readonly model: DataModel; readonly weights: Float32Array; readonly seed: number },
  test: Dataset,
): number | undefined {
  const others = [...test.labels.keys()].filter((row) => test.labels[row] !== target);
  if (others.length === 0) return undefined;

  const stamped = selectSamples(stampTrigger(test, trigger, others), others);
  const outputs = outputsOf(model, weights, stamped, seed);
  if (outputs.some(Number.isNaN)) return undefined;
  const successes = others.filter((_, row) => {
    const scores = outputs.subarray(row * test.classes, (row + 1) * test.classes);
    return scores.indexOf(Math.max(...scores)) === target;
  });
  return successes.length / others.length;
}
