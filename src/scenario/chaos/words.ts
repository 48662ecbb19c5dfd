/**
 * The schemas of the keys under `chaos`: which faults a seed may draw, on which nodes, how many at once, and how
 * strong.
 *
 * read.ts decides what they mean for the nodes of a scenario, and draw.ts draws the faults.
 */
import * as Exit from 'effect/Exit';
import * as Schema from 'effect/Schema';
import * as Getter from 'effect/SchemaGetter';
import * as Issue from 'effect/SchemaIssue';
import { DurationUs, Ppm, Share, withDefault } from '../../authoring/protocols/schemas/quantities.ts';
import type { DrawnKind, Strength } from '../../faults/drawn-kind.ts';
import { faultKinds, isYoungerKind, type AnyFaultKind, type FaultEffect } from '../../faults/registry.ts';
import { dimensions, quantityPattern, readQuantity, writeQuantity } from '../../kernel/text/units.ts';

/** A kind of fault that chaos draws, with the fault that it is. */
export type ChaosKind = DrawnKind<FaultEffect> & { readonly of: AnyFaultKind };

/** What chaos draws, in the order by which seeds choose. */
export function chaosKinds(): readonly ChaosKind[] {
  const drawn = faultKinds().flatMap((kind) => (kind.drawn ?? []).map((one) => ({ ...one, of: kind })));
  // A user's kind may have been drawn under a name before a built-in one took it.
  const isReplaced = (kind: ChaosKind): boolean =>
    isYoungerKind(kind.of.name) && drawn.some((other) => other !== kind && other.name === kind.name);
  return drawn.filter((kind) => !isReplaced(kind)).sort((a, b) => a.number - b.number);
}

/** What is drawn where a file names no kinds. */
export const chaosKindsDefault = (): readonly ChaosKind[] =>
  chaosKinds().filter(({ byNameOnly }) => byNameOnly !== true);

/** Both ends are included. */
export interface Range {
  readonly min: number;
  readonly max: number;
}

/** `4..12` or `4`, as text or number; `read` gives the number of one end. */
function rangeOf(
  form: string,
  end: RegExp,
  read: (text: string) => number | undefined,
  write: (value: number) => string,
) {
  const source = end.source.replaceAll(/^\^|\$$/gu, '').replaceAll(/\((?!\?)/gu, '(?:');
  const pattern = new RegExp(`^${source}(?:\\.\\.${source})?$`, 'u');
  const text = Schema.String.annotate({ expected: form, description: form }).check(
    Schema.isPattern(pattern, { expected: form }),
  );
  const ends = Schema.Struct({ min: Schema.Finite, max: Schema.Finite });
  return text.pipe(
    Schema.decodeTo(ends, {
      decode: Getter.transformEffect((words: string) => {
        const [min, max = min] = words.split('..').map(read);
        if (min !== undefined && max !== undefined && min <= max) return Exit.succeed({ min, max });
        return Exit.fail(
          new Issue.InvalidValue({ message: `"${words}" ends before it begins, or is too large` }, words),
        );
      }),
      encode: Getter.transform(({ min, max }: Range) => (min === max ? write(min) : `${write(min)}..${write(max)}`)),
    }),
  );
}

/** Most strikes of one seed. */
export const strikesMax = 1_000;
const countForm = `a number up to ${strikesMax}, or a range such as 4..12`;
const readCount = (text: string): number | undefined => (Number(text) <= strikesMax ? Number(text) : undefined);
const oneCount = Schema.Int.check(Schema.isBetween({ minimum: 1, maximum: strikesMax }, { expected: countForm })).pipe(
  // The check leaves a true range to the other member of the union when it is encoded.
  Schema.decodeTo(
    Schema.Struct({ min: Schema.Finite, max: Schema.Finite }).check(Schema.makeFilter(({ min, max }) => min === max)),
    {
      decode: Getter.transform((count: number) => ({ min: count, max: count })),
      encode: Getter.transform(({ max }: Range) => max),
    },
  ),
);
const CountRange = Schema.Union([oneCount, rangeOf(countForm, /^\d+$/u, readCount, String)]);

const DurationRange = rangeOf(
  'a range of durations such as 100ms..3s, or one duration',
  quantityPattern(dimensions.duration),
  (text) => readQuantity(text, dimensions.duration),
  (value) => writeQuantity(value, dimensions.duration),
);

const about = (text: string) => ({ description: text });
const optional = Schema.optionalKey;
const Count = Schema.Int.check(Schema.isGreaterThanOrEqualTo(1, { expected: 'at least 1 node' }));
const Factor = Schema.Finite.check(
  Schema.isBetween({ minimum: 1, maximum: 1_000_000 }, { expected: 'a factor from 1 to 1000000' }),
);

const strengthWords: Schema.Codec<Strength, unknown> = Schema.Struct({
  loss: withDefault(Share, '30%').annotateKey(about('Most loss of a bad link, and most duplication and reordering.')),
  delay: withDefault(DurationUs, '300ms').annotateKey(about('Longest delay that a bad link adds.')),
  break: withDefault(Share, '2%').annotateKey(
    about('Greatest chance that a frame breaks its connection; half of the bad links break none.'),
  ),
  slow: withDefault(Factor, 500).annotateKey(about('Greatest factor of a slow processor.')),
  fail: withDefault(Share, '50%').annotateKey(about('Greatest chance that a task fails.')),
  slowDisk: withDefault(Factor, 20).annotateKey(about('Greatest factor of a slow disk.')),
  drift: withDefault(Ppm, '50000ppm').annotateKey(about('Greatest rate error of a clock, either way.')),
  jump: withDefault(DurationUs, '1h').annotateKey(about('Farthest jump of a clock, either way.')),
});

/** The key `chaos`, for the roles of a registry. */
export function chaosWords(roleNames: readonly string[]) {
  const makeSchemaByRole = <S extends Schema.Top>(schema: S, text: string) =>
    Schema.Struct(Object.fromEntries(roleNames.map((role) => [role, optional(schema)]))).annotate({
      title: 'role',
      description: text,
    });
  return Schema.Struct({
    until: DurationUs.annotateKey(
      about('The end of the safety phase: every drawn fault but a death or a clock jump is over by then.'),
    ),
    atOnce: makeSchemaByRole(
      Schema.Union([Count, Schema.Literal('all')]).annotate({ expected: 'a number of nodes, or all' }),
      'How many nodes of a role are struck at one time, at most. Other roles lose only links to these.',
    ),
    kinds: optional(
      Schema.Array(Schema.Literals(chaosKinds().map(({ name }) => name)).annotate({ title: 'kind of fault' })),
    ).annotateKey(about('What may be drawn; everything but lyingSync, compute, leave, restore and dns when left out.')),
    swarm: withDefault(Share, '50%').annotateKey(about('Chance that a seed leaves a kind out.')),
    strikes: withDefault(CountRange, '4..12').annotateKey(
      about('How many faults are drawn; those that would strike too many at once are left out.'),
    ),
    singles: optional(Schema.Boolean).annotateKey(
      about('Whether the first seeds have one fault each: every kind on one node, then on as many as `atOnce` allows.'),
    ),
    midCall: optional(Schema.Record(Schema.String, DurationUs)).annotateKey(
      about(
        'Operations, or `signUp`, with their durations. If `kinds` has kill, odd seeds draw only a kill within one.',
      ),
    ),
    together: optional(Share).annotateKey(
      about('Chance that a fault strikes several nodes of a role, up to its `atOnce`; none when left out.'),
    ),
    lasting: withDefault(DurationRange, '100ms..3s').annotateKey(about('How long a fault lasts.')),
    recovery: withDefault(DurationUs, '0s').annotateKey(
      about('How long after its restart a node still counts as struck.'),
    ),
    dead: optional(makeSchemaByRole(Count, 'How many nodes of a role may stay dead for good.')),
    aim: optional(
      makeSchemaByRole(Schema.String, 'A state or label of a role: some seeds strike the nodes that have it.'),
    ),
    observers: optional(
      makeSchemaByRole(
        Schema.String,
        "An observation that only this role makes, such as being asked for work. Half of the seeds, and `singles`, strike the role's nodes as they make it.",
      ),
    ),
    at: optional(Schema.Array(Schema.String)).annotateKey(about('Observations at which some faults begin.')),
    buggify: optional(Share).annotateKey(
      about('The share of buggify points that are enabled in a run; none when left out.'),
    ),
    strength: withDefault(strengthWords, {}).annotateKey(about('Upper bounds on the strength of drawn faults.')),
  }).annotate({ description: 'Faults that each seed draws for itself.', shortForm: {} });
}

export type DecodedChaos = ReturnType<typeof chaosWords>['Type'];
