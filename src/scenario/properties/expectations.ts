/**
 * `expect`: phrases by name, measures with a bound, and breaks that must happen.
 *
 * `always: one model per round` asks for a property that a protocol or role has put into the
 * registry; `atEnd: { accuracy: ">= 0.90" }` bounds one of its measures.
 */
import * as Schema from 'effect/Schema';
import { findMeasure } from '../../authoring/protocols/named-measures.ts';
import { described } from '../../authoring/protocols/schemas/quantities.ts';
import { aroundCarrierPhrase, nothingAroundCarrier } from '../../judge/around-carrier.ts';
import { comparisonWords, measureWords, type MeasureBound } from '../../judge/measures.ts';
import { assert, present } from '../../kernel/assert.ts';
import type { ValueMap } from '../../kernel/codec.ts';
import { satisfied, type Property, type PropertyKind } from '../../kernel/properties.ts';
import { dimensions, readQuantity, writeQuantity } from '../../kernel/text/units.ts';
import type { KeyPath } from '../problems.ts';
import { isObservable, printedKindsIn, type Registry } from '../registry.ts';
import { reportUnknown, reportUnknownKind, type ResolveContext } from '../resolve-context.ts';
import type { Comparison, Expectation, MeasureExpectation } from '../resolved.ts';
import { builtInName } from '../roles/beside-own.ts';
import { decodeStrictly } from '../text/schema-problems.ts';
import { linearizablePhrase, linearizablePropertyOf } from './linearizable.ts';
import { findReadyProperty, readyProperties } from './ready-properties.ts';

const boundForm = 'a comparison such as ">= 0.90" or "< 5%"';
const boundPattern = /^(>=|<=|==|!=|>|<) ?(-?\d+(?:\.\d+)?(?:e[+-]?\d+)?) ?(%?)$/u;
const endBoundForm = 'a comparison such as ">= 0.90", ">= baseline - 0.03" or "<= baseline * 1.1"';
const relativePattern = /^(>=|<=|==|!=|>|<) ?baseline(?: ?([-+*]) ?(\d+(?:\.\d+)?(?:e[+-]?\d+)?))?$/u;
const endBoundPattern = new RegExp(`${boundPattern.source}|${relativePattern.source}`, 'u');
const baselineForm =
  'The value of `baseline` in the bound. Left out, a run without faults and adversaries measures it.';
const namedForm = 'A number that the run reports under a name of its own, as in { auc: ">= 0.8" }.';
const withinForm = 'a bound such as 20 rounds or 30s';
const timeUnit = Object.keys(dimensions.duration.units).join('|');
const withinPattern = new RegExp(String.raw`^(?:(\d+) rounds?|(\d+(?:\.\d+)? ?(?:${timeUnit})))$`, 'u');

const textOfForm = (form: string, pattern: RegExp) =>
  Schema.String.annotate({ expected: form, description: form }).check(Schema.isPattern(pattern, { expected: form }));

/** The command that prints all phrases. */
const listedBy = 'orrery doctor --properties';

/** The name that a phrase refers to. A scenario's own property takes precedence over an alias. */
function canonicalName({ properties, records }: Registry, phrase: string): string {
  if (properties.has(phrase) || records.has(phrase)) return phrase;
  return [...properties].find(([, { property }]) => property.alias === phrase)?.[0] ?? phrase;
}

/** The names of properties, their aliases, and every declared kind of observation. */
function phrasesOf(registry: Registry): string[] {
  const { properties, records } = registry;
  const aliases = [...properties.values()].flatMap(({ property }) => property.alias ?? []);
  return [
    ...new Set([
      ...properties.keys(),
      ...aliases,
      ...records.keys(),
      linearizablePhrase(registry),
      aroundCarrierPhrase,
      ...readyProperties.flatMap(({ phrase }) => [phrase, builtInName(phrase)]),
    ]),
  ];
}

/** The property of a name; without one, that an observation of this kind is made, `sometimes` or `eventually`. */
export function propertyOfPhrase(
  registry: Registry,
  phrase: string,
  asked: PropertyKind | 'breaks',
): Property | undefined {
  const { properties } = registry;
  if (phrase === linearizablePhrase(registry)) return linearizablePropertyOf(registry);
  if (phrase === aroundCarrierPhrase && !properties.has(phrase)) return nothingAroundCarrier({});
  if (properties.has(phrase) || !isObservable(registry, phrase)) return properties.get(phrase)?.property;
  const kind = asked === 'eventually' ? asked : 'sometimes';
  return { name: phrase, kind, watches: [phrase], start: () => null, observe: () => satisfied };
}

/** The kind of the property that a phrase names, ready ones included; undefined if there is none. */
export function kindOfPhrase(
  registry: Registry,
  phrase: string,
  asked: PropertyKind | 'breaks',
): PropertyKind | undefined {
  const line: Expectation = asked === 'breaks' ? { kind: 'breaks', phrase } : { kind: asked, phrase };
  return (findReadyProperty(line, registry) ?? propertyOfPhrase(registry, phrase, asked))?.kind;
}

/** The keys by which a line names a measure. Each takes a bound of the form `text`. */
function measureKeys({ measures }: Registry, text: Schema.Codec<string>) {
  const bound = Schema.optionalKey(text);
  const bounds = described(Schema.optionalKey(Schema.Record(Schema.String, text)), namedForm);
  const all = [...measures.values()];
  return {
    ...Object.fromEntries(all.flatMap(({ namedBeside }) => (namedBeside === undefined ? [] : [[namedBeside, bounds]]))),
    ...Object.fromEntries(all.map(({ name, about }) => [name, bound.annotate({ description: about })])),
  };
}

/** The schema of one line under `expect`, with the names of a registry. */
export function expectationWords(registry: Registry) {
  const Measured = Schema.Struct({
    ...measureKeys(registry, textOfForm(boundForm, boundPattern)),
    within: Schema.optionalKey(textOfForm(withinForm, withinPattern)),
  }).annotate({ title: 'measure', identifier: 'BoundedMeasure' });
  const MeasuredAtEnd = Schema.Struct({
    baseline: described(Schema.optionalKey(Schema.Finite), baselineForm),
    ...measureKeys(registry, textOfForm(endBoundForm, endBoundPattern)),
  }).annotate({ title: 'measure', identifier: 'FinalMeasure' });
  // Programs declare no kinds, so `resolveLine` looks for those in their code.
  const Known: Schema.Codec<string> =
    printedKindsIn(registry).length > 0 ? Schema.String : Schema.Literals(phrasesOf(registry));
  const Phrase = Known.annotate({ title: 'phrase', identifier: 'Phrase', listedBy });
  const Promised = Schema.optionalKey(Schema.Union([Phrase, Measured]).annotate({ title: 'phrase', listedBy }));
  return Schema.Struct({
    always: described(Promised, 'Must hold throughout the run.'),
    sometimes: described(Promised, 'Must hold at least once, or the run is vacuous.'),
    eventually: described(Promised, 'Must come true by the end of the run, or `within` its bound.'),
    atEnd: described(Schema.optionalKey(MeasuredAtEnd), 'Bounds the final value of a measure.'),
    breaks: described(Schema.optionalKey(Phrase), 'An expectation that this scenario is meant to violate.'),
    with: described(
      Schema.optionalKey(Schema.Record(Schema.String, Schema.Unknown)),
      'The options of a ready expectation, such as `recovers`.',
    ),
  });
}

type Bounds = Readonly<Record<string, string>>;
type MeasureWords = Readonly<Record<string, string | Bounds>>;
type EndWords = Readonly<Record<string, string | Bounds | number>>;
export type DecodedExpectation = Readonly<Partial<Record<PropertyKind | 'breaks', string | MeasureWords>>> & {
  readonly atEnd?: EndWords;
  readonly with?: ValueMap;
};

/** The keys of the lines that ask for something to happen. A scenario needs one such line, or calls. */
export const progressKeys = ['sometimes', 'eventually', 'atEnd'] as const;

/**
 * All expectations of a file; at least one must have one of the `progressKeys`, unless the file has calls, which
 * must happen too.
 */
export function resolveExpectations(
  words: readonly DecodedExpectation[],
  context: ResolveContext,
  hasCalls = false,
): Expectation[] {
  const lines = words.map((line, index) => resolveLine(line, ['expect', index], context));
  const phrases = lines.map(([one]) => one && ('phrase' in one ? one.phrase : measureWords(one.measure, one)));
  for (const [index, phrase] of phrases.entries()) {
    if (phrase !== undefined && phrases.indexOf(phrase) < index) {
      context.report(['expect', index], `"${phrase}" is expected twice`);
    }
  }
  if (!hasCalls && !words.some((line) => progressKeys.some((key) => line[key] !== undefined))) {
    const why = 'a run in which nothing had to happen proves nothing';
    const kind = exampleKind(context.vocabulary, phrases);
    const example = kind === undefined ? '' : `, such as "- sometimes: ${kind}"`;
    const needed = `at least one "sometimes"${example}, or an "eventually"`;
    context.report(['expect'], `needs ${needed}: ${why}; \`${listedBy}\` lists what can be asked for`);
  }
  return lines.flat();
}

/**
 * A kind of observation that the scenario could expect: of its own roles, or else the opening of a round, or else any.
 */
function exampleKind(
  { roles, own, records, properties, progress }: Registry,
  taken: readonly (string | undefined)[],
): string | undefined {
  const ownKinds = [...roles.values()]
    .filter(({ name }) => own.has(name))
    .flatMap((role) => [role, ...role.protocols].flatMap((part) => Object.keys(part.records ?? {})));
  return [...ownKinds, progress?.opened, ...records.keys()].find(
    (kind) => kind !== undefined && !properties.has(kind) && !taken.includes(kind),
  );
}

function resolveLine(
  { with: options, ...words }: DecodedExpectation,
  path: KeyPath,
  context: ResolveContext,
): Expectation[] {
  const [line] = resolveClaim(words, path, context);
  if (line === undefined) return [];
  if (options === undefined) return [line];

  const ready = findReadyProperty(line, context.vocabulary);
  if (ready === undefined || !('phrase' in line)) {
    context.report([...path, 'with'], `applies only to ${readyProperties.map(({ phrase }) => phrase).join(', ')}`);
    return [];
  }
  const decoded = decodeStrictly(ready.options, options, [...path, 'with']);
  if (decoded.kind === 'decoded') return [{ ...line, with: options }];
  for (const problem of decoded.problems) context.report(problem.path, problem.message, problem.nearest);
  return [];
}

function resolveClaim(line: Omit<DecodedExpectation, 'with'>, path: KeyPath, context: ResolveContext): Expectation[] {
  const entries = Object.entries(line) as [PropertyKind | 'breaks', string | MeasureWords][];
  const [entry] = entries;
  if (entry === undefined || entries.length > 1) {
    context.report(path, 'expected exactly one of always, sometimes, eventually, atEnd, breaks');
    return [];
  }
  if (line.atEnd !== undefined) return resolveEndBound(line.atEnd, [...path, 'atEnd'], context);
  const [kind, promised] = entry;
  if (typeof promised !== 'string') {
    assert(kind !== 'breaks', 'the schema lets only a phrase break');
    return resolveMeasure(kind, flattened(promised), [...path, kind], context);
  }
  const phrase = canonicalName(context.vocabulary, promised);
  const actual = kindOfPhrase(context.vocabulary, phrase, kind);
  if (actual === undefined) {
    reportUnknownKind(context, [...path, kind], 'phrase', promised, phrasesOf(context.vocabulary));
    return [];
  }
  if (kind === 'breaks') return [{ kind, phrase }];
  if (actual !== kind) {
    context.report(
      [...path, kind],
      `"${promised}" is an expectation of kind ${actual}: write "${actual}: ${promised}"`,
    );
  }
  return [{ kind, phrase }];
}

function resolveEndBound(words: EndWords, path: KeyPath, context: ResolveContext): Expectation[] {
  const [line] = resolveMeasure('eventually', flattened(words), path, context);
  if (line === undefined) return [];
  const value = words['baseline'];
  if (typeof value !== 'number') return [{ ...line, isAtEnd: true }];
  if (line.baseline !== undefined) return [{ ...line, isAtEnd: true, baseline: { ...line.baseline, value } }];
  context.report([...path, 'baseline'], 'has no effect: remove it, or write a bound such as ">= baseline - 0.03"');
  return [];
}

/** Reads a comparison that has passed the schema. */
function readComparison(text: string): Pick<MeasureBound, 'comparison' | 'bound' | 'baseline'> {
  const absolute = boundPattern.exec(text);
  if (absolute !== null) {
    const [, comparison, number, percent] = absolute;
    return { comparison: comparison as Comparison, bound: Number(percent === '%' ? `${number}e-2` : number) };
  }
  const [, comparison, operator = '+', number = '0'] = present(relativePattern.exec(text), 'a valid bound');
  const isFactor = operator === '*';
  return {
    comparison: comparison as Comparison,
    bound: isFactor ? 0 : Number(operator + number) || 0, // Never -0, which no file can state.
    baseline: { factor: isFactor ? Number(number) : 1 },
  };
}

/** The texts of a line by name. Makes `metrics.auc` of `metrics: { auc }`, and leaves out numbers. */
const flattened = (words: EndWords): Bounds =>
  Object.fromEntries(
    Object.entries(words).flatMap(([name, bound]) =>
      typeof bound === 'string' ? [[name, bound]] : Object.entries(bound).map(([key, one]) => [`${name}.${key}`, one]),
    ),
  );

function resolveMeasure(
  kind: PropertyKind,
  words: Bounds,
  path: KeyPath,
  context: ResolveContext,
): MeasureExpectation[] {
  const names = Object.keys(words).filter((name) => name !== 'within');
  const [name] = names;
  if (name === undefined || names.length > 1) {
    context.report(path, `expected exactly one measure: ${[...context.vocabulary.measures.keys()].join(', ')}`);
    return [];
  }
  const measure = findMeasure(context.vocabulary.measures, name);
  if (measure === undefined) {
    reportUnknown(context, [...path, name], 'measure', name, context.vocabulary.measures.keys());
    return [];
  }
  const compared = readComparison(words[name]!);
  const numbers = [compared.bound, compared.baseline?.factor ?? 1];
  if (!numbers.every(Number.isFinite)) context.report([...path, name], `expected ${boundForm}`);
  const within = words['within'];
  if (within !== undefined && kind !== 'eventually') {
    context.report([...path, 'within'], `does not apply under ${kind}`);
  }
  const countsRounds = measure.roundField !== undefined;
  const span = within === undefined ? {} : resolveWithin(within, countsRounds, [...path, 'within'], context);
  const named = measure.entry !== undefined && { entry: measure.entry };
  return [{ kind, measure: name, ...named, ...compared, ...span }];
}

function resolveWithin(
  text: string,
  countsRounds: boolean,
  path: KeyPath,
  context: ResolveContext,
): { withinRounds?: number; withinUs?: number } {
  const match = withinPattern.exec(text);
  assert(match !== null, 'the schema let a bound pass that its pattern refuses');
  if (match[1] !== undefined) {
    if (!countsRounds) context.report(path, 'this measure is not reported by round: expected a duration such as 30s');
    return { withinRounds: Number(match[1]) };
  }
  const withinUs = readQuantity(match[2]!, dimensions.duration);
  if (withinUs === undefined) context.report(path, `"${text}" is more precise than a microsecond, or is too large`);
  return { withinUs: withinUs ?? 0 };
}

/** The words of an expectation. */
export function expectationWordsOf(expectation: Expectation): DecodedExpectation {
  if ('phrase' in expectation) {
    return { [expectation.kind]: expectation.phrase, ...(expectation.with && { with: expectation.with }) };
  }
  const { kind, measure, entry, isAtEnd, baseline, withinRounds, withinUs } = expectation;
  const rounds = withinRounds === undefined ? {} : { within: `${withinRounds} rounds` };
  const span = withinUs === undefined ? {} : { within: writeQuantity(withinUs, dimensions.duration) };
  const text = comparisonWords(expectation);
  const bounded =
    entry === undefined ? { [measure]: text } : { [measure.slice(0, -entry.length - 1)]: { [entry]: text } };
  if (isAtEnd) return { atEnd: { ...bounded, ...(baseline?.value !== undefined && { baseline: baseline.value }) } };
  return { [kind]: { ...bounded, ...rounds, ...span } };
}
