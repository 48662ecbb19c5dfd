/**
 * The shape of a data product: its columns, categories, classes and scaling. Every model carries it without noise, so
 * the owner declares it, and nothing in it is computed from the rows.
 */
import * as Schema from 'effect/Schema';
import { SectionRefused } from '../../../authoring/protocols/define.ts';
import { present } from '../../../kernel/assert.ts';
import { truncated } from '../../../kernel/text/plain-words.ts';
import { DatasetRefused, selectSamples } from '../../../ml/data/dataset.ts';
import type { Encoding } from '../../../ml/data/encoding.ts';
import { findPersonColumns } from '../../../ml/data/persons/person-column.ts';
import { scalesOf } from '../../../ml/data/recoding.ts';
import { noPersonColumn } from '../../../ml/data/sites/site-policy.ts';
import { dataWords } from '../../data-sets/words.ts';
import type { RowForm } from '../../learning/private-training/personal-rows.ts';
import { declaredEncoding, declaresText, probeOf, SiteDataShape } from '../../learning/training/site-shape.ts';

const { columns, shape, scaling, vocabulary, classes, targets } = SiteDataShape.fields;

/** The keys mean the same as those of a federation's sites. */
export const ProductShape = Schema.Struct({
  label: Schema.optionalKey(Schema.String),
  classes,
  targets,
  columns,
  shape,
  scaling,
  vocabulary,
  /** Says that a column which is named like an id of persons is something else. */
  person: Schema.optionalKey(Schema.Literal(noPersonColumn)),
  decimal: dataWords.decimal,
  missing: dataWords.missing,
});

export type ProductShape = typeof ProductShape.Type;

/** Requesters read the shape, so it must neither learn from a column of persons nor list them as categories. */
function refusePersonColumns({ columns: declared }: Encoding, label: string): void {
  const features = (declared ?? []).map(({ column, texts }) => ({
    name: column,
    categories: texts.length === 0 ? undefined : texts,
  }));
  // The subjects are in a column of the rows that the shape does not name.
  const person = '(subject)';
  const names = [person, label, ...features.map(({ name }) => name)];
  try {
    findPersonColumns({ file: 'the shape', columns: names, person, personKey: 'person', learned: [label], features });
  } catch (error) {
    throw error instanceof DatasetRefused ? new SectionRefused(error.message, []) : error;
  }
}

/** The encoding and the form of rows that a data product declares. Throws `SectionRefused` for an invalid shape. */
export function readingOf(declared: ProductShape): { readonly encoding: Encoding; readonly form: RowForm } {
  const { label = 'label', decimal, missing, person, ...rest } = declared;
  const sites = { ...rest, format: rest.shape === undefined ? 'csv' : 'numpy' } as const;
  if (declaresText(sites)) throw new SectionRefused('a data product cannot hold free text', ['columns']);
  const encoding = present(
    declaredEncoding({ dataset: 'sites', model: null, label, sites, ...(missing && { missing }) }),
    'a declared encoding',
  );
  if (person === undefined) refusePersonColumns(encoding, label);
  const form = makeRowForm(encoding, { label, decimal, missing, vocabulary: rest.vocabulary });
  return { encoding, form: { ...form, isPrivate: true } };
}

type RowWords = Pick<RowForm, 'decimal' | 'missing'> & {
  readonly label: string;
  readonly vocabulary: number | undefined;
};

/** How the rows of a CSV file are read into a product's encoding. */
export function makeRowForm(encoding: Encoding, { label, decimal, missing, ...rest }: RowWords): RowForm {
  return {
    empty: selectSamples(probeOf(encoding, rest.vocabulary), []),
    scales: scalesOf(encoding),
    decimal,
    missing,
    outputs: encoding.predicts === 'numbers' ? encoding.outputs : [label],
    classNames: [encoding.outputs],
    features: encoding.columns ?? undefined,
    unused: [],
    source: { name: 'the shape', missingKey: "the shape's missing" },
  };
}

const wordsBytesMax = 600;

/** What a requester reads of a product. */
export function shapeWords(encoding: Encoding): string {
  const inputs = encoding.columns?.map(({ column }) => column).join(', ') ?? `${encoding.shape.join(' × ')} values`;
  const words = `Predicts the ${encoding.predicts} ${encoding.outputs.join(', ')} from ${inputs}.`.toWellFormed();
  const { read } = new TextEncoder().encodeInto(words, new Uint8Array(wordsBytesMax));
  return read === words.length ? words : `${truncated(words, read)}…`;
}
