/** What a scenario may set under `ledger.market`. */
import * as Schema from 'effect/Schema';
import * as Getter from 'effect/SchemaGetter';
import { SectionRefused } from '../../authoring/protocols/define.ts';
import { between } from '../../authoring/protocols/message-definitions.ts';
import { described, shownDefault, withDefault } from '../../authoring/protocols/schemas/quantities.ts';
import type { UnwrittenLedgerKeys } from '../chain/ledger/module.ts';
import { deterrenceRefusal } from './economy/deterrence.ts';
import { shirkingRefusal } from './economy/shirking.ts';
import {
  checkingParameterRules,
  hasRules2,
  hasRules5,
  marketParameterNames,
  marketParameterRules,
  newestMarketRules,
  rules2Defaults,
  samplesMax,
  witnessParameterRule,
  type MarketParameters,
} from './parameters.ts';

export type MarketOptions = MarketParameters & { readonly allowProfitableCheating: boolean };

/** The roles whose nodes get `ledger.balance` where there is a market. */
export const marketRoles = ['requester', 'provider', 'auditor'] as const;

const laterDefaults: Readonly<Record<string, number>> = rules2Defaults;

const withFirstDefault = (name: string, about: string, usual: number): string =>
  name in laterDefaults ? `${about} Under rules 1 its default is ${usual}.` : about;

const FilledSchema = Schema.Struct({
  rules: described(
    Schema.optionalKey(Schema.Literals([1, 2, 3, 4, 5])),
    'The version of the rules; by default 5, the newest. 2 adds planted errors and sealed findings, 3 a fair queue, 4 stake and disputes for owners of data, and 5 larger models.',
  ),
  ...Object.fromEntries(
    Object.entries(marketParameterRules).map(([name, { usual, min, max, about }]) => [
      name,
      described(withDefault(between(min, max), usual), withFirstDefault(name, about, usual)).annotateKey(
        shownDefault(laterDefaults[name] ?? usual),
      ),
    ]),
  ),
  ...Object.fromEntries(
    Object.entries(checkingParameterRules).map(([name, { usual, min, max, about }]) => [
      name,
      described(Schema.optionalKey(between(min, max)), `${about} By default ${usual}.`),
    ]),
  ),
  witnessBytesMax: described(
    Schema.optionalKey(between(witnessParameterRule.min, witnessParameterRule.max)),
    `${witnessParameterRule.about} By default ${witnessParameterRule.usual}.`,
  ),
  allowProfitableCheating: described(
    withDefault(Schema.Boolean, false),
    'Lets a study use parameters under which cheating pays. Such a network cannot be deployed.',
  ),
});

/** The defaults that a version of the rules adds or changes. */
const defaultsOfRules = (rules: number): Readonly<Record<string, number>> => ({
  ...(rules >= 2 && rules2Defaults),
  ...(rules >= 5 && { witnessBytesMax: witnessParameterRule.usual }),
});

export const MarketSchema = Schema.toEncoded(FilledSchema).pipe(
  Schema.decodeTo(FilledSchema, {
    decode: Getter.transform((written) => ({ ...defaultsOfRules(written.rules ?? 1), ...written })),
    encode: Getter.passthrough(),
  }),
);

/** Gives a market that names no rules a version, and the defaults of that version. */
export function withRules(market: MarketOptions, { isWritten, unnamedRules }: UnwrittenLedgerKeys): MarketOptions {
  if (market.rules !== undefined) return market;

  const rules = unnamedRules === 'newest' ? newestMarketRules : 1;
  const unwritten = Object.entries(defaultsOfRules(rules)).filter(([name]) => !isWritten(['market', name]));
  return { rules, ...market, ...Object.fromEntries(unwritten) };
}

/** The parameters in the genesis. They never name version 1 of the rules, so stored chains keep their digests. */
export function marketParametersOf(options: MarketOptions): MarketParameters {
  const common = Object.fromEntries(marketParameterNames.map((name) => [name, options[name]])) as MarketParameters;
  if (!hasRules2(options)) return common;
  const { rules, plantRateBps, fineBps } = options;
  const rules5Fields = hasRules5(options) && { witnessBytesMax: options.witnessBytesMax };
  return { ...common, rules, plantRateBps, fineBps, ...rules5Fields };
}

function checkRules(options: MarketOptions): void {
  const { rules = 1, samples, segments } = options;
  const idle = Object.keys(checkingParameterRules).find((name) => name in options);
  if (rules === 1 && idle !== undefined) {
    throw new SectionRefused('belongs to rules 2 and later: raise `rules`, or remove it', ['market', idle]);
  }
  if (options.witnessBytesMax !== undefined && rules < 5) {
    const message = 'belongs to rules 5 and later: raise `rules`, or remove it';
    throw new SectionRefused(message, ['market', 'witnessBytesMax']);
  }
  if (rules > 1 && samples < segments) {
    const remedy = `set both to ${Math.min(segments, samplesMax)}`;
    const message = `is ${segments}, and samples is ${samples}, but under rules ${rules} an audit checks every segment: ${remedy}`;
    throw new SectionRefused(message, ['market', 'segments']);
  }
}

/** Throws `SectionRefused` for parameters under which cheating pays. */
export function checkMarket(options: MarketOptions): void {
  const { assumedWithholders, beaconMembers, allowProfitableCheating } = options;
  checkRules(options);
  if (assumedWithholders >= beaconMembers) {
    const message = `is ${beaconMembers}, and assumedWithholders is ${assumedWithholders}: the beacon needs an honest member, so raise it`;
    throw new SectionRefused(message, ['market', 'beaconMembers']);
  }
  const refusal = allowProfitableCheating ? undefined : deterrenceRefusal(options);
  if (refusal !== undefined) throw new SectionRefused(refusal, ['market', 'auditRateBps']);
  const shirking = allowProfitableCheating ? undefined : shirkingRefusal(options);
  if (shirking !== undefined) throw new SectionRefused(shirking, ['market', 'plantRateBps']);
}

/** How many validators a ledger has that runs inside one node. Turns need several. */
export const standInValidators = (ledger: object): number => ('turns' in ledger && ledger.turns !== undefined ? 4 : 1);
