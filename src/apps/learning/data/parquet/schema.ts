/** Finds what each column of a Parquet file means, from its schema and from the metadata of Arrow, pandas and Spark. */
import * as Schema from 'effect/Schema';
import { parquetSchema, type FileMetaData, type SchemaElement, type SchemaTree } from 'hyparquet';
import { parseJson } from '../../../../kernel/values/plain-values.ts';
import { columnDepthMax, nestingMax, type ColumnMeaning } from '../../../../ml/data/table/typed-table.ts';
import { readArrowFields } from './arrow-schema.ts';
import { ParquetRefused } from './footer.ts';

/** A column of single values, or of lists of them. */
export interface Field {
  readonly meaning: ColumnMeaning;
  /** From the root of the schema to the element that holds the values. */
  readonly path: readonly SchemaTree[];
  /** Its place among the column chunks of a row group. */
  readonly chunk: number;
}

/** An index of evenly spaced integers, which pandas keeps in the metadata alone. */
const RangeIndex = Schema.Struct({ name: Schema.NullOr(Schema.Unknown), start: Schema.Finite, step: Schema.Finite });
const PandasMetadata = Schema.Struct({
  index_columns: Schema.Array(Schema.Union([Schema.String, RangeIndex])),
  columns: Schema.Array(
    Schema.Struct({
      name: Schema.Unknown,
      field_name: Schema.optionalKey(Schema.Unknown),
      pandas_type: Schema.Unknown,
      numpy_type: Schema.optionalKey(Schema.Unknown),
    }),
  ),
});
const SparkMetadata = Schema.Struct({
  fields: Schema.Array(Schema.Struct({ name: Schema.String, type: Schema.Unknown })),
});

export interface ParquetColumns {
  readonly fields: readonly Field[];
  readonly ranges: readonly (typeof RangeIndex.Type & { readonly name: string })[];
  /** Columns of bytes, maps, and lists of lists or of records. */
  readonly leftOut: readonly string[];
}

/** pandas stores an index without a name so. */
const unnamedIndex = /^__index_level_\d+__$/u;
const ticksOfUnits: Readonly<Record<string, number>> = { MILLIS: 1e3, MICROS: 1e6, NANOS: 1e9 };

/** The units of a second in which a timestamp or a time of day is stored. */
export function ticksPerSecondOf({
  type,
  logical_type: logical,
  converted_type: older,
}: SchemaElement): number | undefined {
  if (logical?.type === 'TIME' || logical?.type === 'TIMESTAMP') return ticksOfUnits[logical.unit];
  return type === 'INT96' ? 1e9 : ticksOfUnits[/^TIME(?:STAMP)?_(\w+)$/u.exec(older ?? '')?.[1] ?? ''];
}

/** The name of an element's logical type, in the older or the newer terms of the format. */
export const annotationOf = ({ logical_type: logical, converted_type: older }: SchemaElement): string =>
  older ?? logical?.type ?? '';

/** Maps a Parquet type to the type of a column. Returns undefined for values that a table cannot hold. */
function typeOf(element: SchemaElement): ColumnMeaning['type'] | undefined {
  const annotation = annotationOf(element);
  if (element.type === 'BOOLEAN') return 'truth';
  if (element.type === 'INT96' || /^(?:DATE|TIMESTAMP)/u.test(annotation)) return 'time';
  if (annotation.startsWith('TIME')) return 'duration';
  if (['UTF8', 'STRING', 'ENUM', 'UUID'].includes(annotation)) return 'category';
  if (['DECIMAL', 'FLOAT16'].includes(annotation)) return 'number';
  return element.type?.endsWith('BYTE_ARRAY') === false ? 'number' : undefined;
}

const leavesOf = ({ children }: SchemaTree): number =>
  children.length === 0 ? 1 : children.reduce((sum, child) => sum + leavesOf(child), 0);

/** The way down to the values of a plain column or a list; undefined for any other column. */
function pathToValues(top: SchemaTree): SchemaTree[] | undefined {
  if (top.children.length === 0) return [top];
  if (annotationOf(top.element) !== 'LIST' || leavesOf(top) !== 1) return undefined;
  const path = [top];
  while (path.at(-1)!.children.length > 0) path.push(path.at(-1)!.children[0]!);
  const repeated = path.filter(({ element }) => element.repetition_type === 'REPEATED');
  return path.length <= 3 && repeated.length === 1 ? path : undefined;
}

/** What the writers' metadata add to the schema. */
interface Hints {
  readonly categories: ReadonlySet<unknown>;
  readonly durations: ReadonlyMap<string, number | undefined>;
  /** The frequency of each column of pandas Periods. */
  readonly periods: ReadonlyMap<unknown, string | undefined>;
  readonly index: typeof PandasMetadata.Type.index_columns;
}

const frequencyIn = (dtype: unknown): string | undefined => /^period\[(.+)\]$/u.exec(String(dtype))?.[1];

function hintsOf({ key_value_metadata: entries = [] }: FileMetaData, count: number): Hints {
  const valueOf = (wanted: string): string | undefined => entries.find(({ key }) => key === wanted)?.value;
  const [ofPandas, ofSpark] = ['pandas', 'org.apache.spark.sql.parquet.row.metadata'].map((key) =>
    parseJson(valueOf(key)),
  );
  const pandas = Schema.is(PandasMetadata)(ofPandas) ? ofPandas : { index_columns: [], columns: [] };
  const spark = Schema.is(SparkMetadata)(ofSpark) ? ofSpark.fields : [];
  const arrowSchema = valueOf('ARROW:schema');
  const arrow = arrowSchema === undefined ? [] : [...readArrowFields(arrowSchema, count)];

  const categorical = pandas.columns.filter((column) => column.pandas_type === 'categorical');
  const intervals = spark.filter(({ type }) => /^interval (?:day|hour|minute|second)/u.test(String(type)));
  return {
    categories: new Set([
      ...categorical.map((column) => column.field_name ?? column.name),
      ...arrow.filter(([, { isDictionary }]) => isDictionary).map(([name]) => name),
    ]),
    durations: new Map([
      ...intervals.map(({ name }) => [name, 1e6] as const),
      ...arrow.map(([name, { ticksPerSecond }]) => [name, ticksPerSecond] as const),
    ]),
    periods: new Map(pandas.columns.map((one) => [one.field_name ?? one.name, frequencyIn(one.numpy_type)] as const)),
    index: pandas.index_columns,
  };
}

function meaningOf(name: string, element: SchemaElement, hints: Hints): ColumnMeaning | undefined {
  const type = typeOf(element);
  if (type === undefined) return undefined;
  const named = { name, ...(hints.index.includes(name) && { isIndex: true }) };
  const period = hints.periods.get(name);
  if (period !== undefined && type === 'number') return { ...named, type: 'time', period };

  const ticksPerSecond = type === 'duration' ? ticksPerSecondOf(element) : hints.durations.get(name);
  if (ticksPerSecond !== undefined) return { ...named, type: 'duration', ticksPerSecond };
  return { ...named, type: type === 'number' && hints.categories.has(name) ? 'category' : type };
}

/** Throws `ParquetRefused` before the library builds the tree of a schema, which it does by recursion. */
function refuseDeepNesting({ schema }: FileMetaData): void {
  const childrenLeft: number[] = [];
  for (const { num_children: children = 0 } of schema) {
    while (childrenLeft.at(-1) === 0) childrenLeft.pop();
    if (childrenLeft.length > 0) childrenLeft[childrenLeft.length - 1]! -= 1;
    if (childrenLeft.length > nestingMax) {
      throw new ParquetRefused(`its columns are nested more than ${nestingMax} deep`);
    }
    childrenLeft.push(children);
  }
}

const isRecord = ({ element, children }: SchemaTree): boolean =>
  children.length > 0 && annotationOf(element) === '' && element.repetition_type !== 'REPEATED';

/** The fields of a record are columns such as `meta.site`, as in JSON Lines. Throws for damaged metadata. */
export function columnsOf(metadata: FileMetaData): ParquetColumns {
  refuseDeepNesting(metadata);
  const root = parquetSchema(metadata);
  const hints = hintsOf(metadata, root.children.length);
  const fields: Field[] = [];
  const leftOut: string[] = [];
  let chunk = 0;
  const addColumns = (tree: SchemaTree, above: readonly SchemaTree[]): void => {
    if (isRecord(tree) && above.length < columnDepthMax) {
      for (const child of tree.children) addColumns(child, [...above, tree]);
      return;
    }
    const name = tree.path.join('.');
    const path = pathToValues(tree);
    const meaning = path && meaningOf(name, path.at(-1)!.element, hints);
    const inner = above.length > 1 && { isInner: true };
    if (meaning === undefined) leftOut.push(name);
    else if (!unnamedIndex.test(name)) {
      fields.push({ meaning: { ...meaning, ...inner }, path: [...above, ...path!], chunk });
    }
    chunk += leavesOf(tree);
  };
  for (const top of root.children) addColumns(top, [root]);

  const ranges = hints.index.flatMap((index) =>
    typeof index === 'object' && typeof index.name === 'string' ? [{ ...index, name: index.name }] : [],
  );
  const isNew = ({ name }: { readonly name: string }): boolean => fields.every(({ meaning }) => meaning.name !== name);
  return { fields, ranges: ranges.filter(isNew), leftOut };
}
