/** Matches the data of a training by name to the model of `start` or `resume`, or refuses the training. */
import { SectionRefused } from '../../../authoring/protocols/define.ts';
import { isModulePath } from '../../../kernel/user-code/modules.ts';
import { fitTo, isSame, placedColumns, type Encoding, type Fit } from '../../../ml/data/encoding.ts';
import { alikeAmong, categoryKey } from '../../../ml/data/table/category-names.ts';
import type { RawStartOptions } from './provenance.ts';

type RawFitOptions = RawStartOptions & {
  readonly model?: unknown;
  readonly trainer?: unknown;
  readonly statistics?: unknown;
};

/** A fit, or else the data's own encoding with the reason why they were not matched. */
export interface EarlierFit extends Fit {
  readonly misfit?: string;
  /** The data's own encoding, with the model's spelling of its categories and classes. */
  readonly spelled: Encoding;
}

/** Adopts the model's spelling of categories and classes, such as True for true, so that no category counts as new. */
function spelledAs(data: Encoding, model: Encoding): Encoding {
  const respell = (names: readonly string[], modelNames: readonly string[] = []): string[] => {
    const spellings = new Map(modelNames.map((name) => [categoryKey(name), name]));
    const exactNames = new Set([...modelNames, ...alikeAmong(names)]);
    return names.map((name) => (exactNames.has(name) ? name : (spellings.get(categoryKey(name)) ?? name)));
  };
  const modelColumns = placedColumns(model.columns ?? []);
  const columns = data.columns?.map((entry) => {
    const texts = respell(entry.texts, modelColumns.get(entry.column)?.texts);
    return {
      ...entry,
      texts,
      ...(typeof entry.fill === 'string' && { fill: texts[entry.texts.indexOf(entry.fill)]! }),
    };
  });
  return { ...data, columns: columns ?? null, outputs: respell(data.outputs, model.outputs) };
}

/** Why the model must keep its inputs and outputs; undefined if Orrery can give it new ones. */
function whyFixed({ model, trainer, statistics, resume }: RawFitOptions): string | undefined {
  if (resume !== undefined) return 'A resumed training keeps its inputs and outputs; training.start takes other ones';
  if (statistics !== undefined) return 'A model is scored only on the columns and classes that it has learned';
  const isOwn = trainer !== undefined || (typeof model === 'string' && isModulePath(model));
  return isOwn ? 'Orrery cannot tell which weights of your own model belong to which name' : undefined;
}

/** A trainer may take images of any size, and a model that learned text may go on to learn classes. */
const confusesNoNames = (data: Encoding, model: Encoding): boolean =>
  model.predicts === 'text' ||
  (!isSame(data.shape, model.shape) && model.columns === null && isSame(data.outputs, model.outputs));

/** Throws `SectionRefused` if a column or a class would get the weights of another, or numbers in another scale. */
export function fitToEarlier(own: Encoding, earlier: Encoding, raw: RawFitOptions): EarlierFit {
  const spelled = spelledAs(own, earlier);
  const fixed = whyFixed(raw);
  const fit = fitTo(spelled, earlier, { takesNewNames: fixed === undefined });
  if (typeof fit !== 'string') return { ...fit, spelled };
  if (confusesNoNames(spelled, earlier)) {
    return { spelled, encoding: spelled, misfit: fit, notes: [`The data differ: ${fit}.`] };
  }

  const key = raw.resume === undefined ? 'start' : 'resume';
  const isMatterOfNames = fixed !== undefined && typeof fitTo(spelled, earlier, { takesNewNames: true }) !== 'string';
  const remedy = `Give the data as the model had them, or begin a new training without ${key}`;
  const sentences = [`the earlier model does not fit the data: ${fit}`, ...(isMatterOfNames ? [fixed] : []), remedy];
  throw new SectionRefused(sentences.join('. '), [key]);
}
