/** What a scenario may set under `ledger.market`. */
import * as Schema from 'effect/Schema';
import { between, SectionRefused } from '../define.ts';
import { described, withDefault } from '../quantities.ts';
import { deterrenceRefusal } from './deterrence.ts';
import { marketParameterNames, marketParameterRules, type MarketParameters } from './parameters.ts';

export type MarketOptions = MarketParameters & { readonly allowProfitableCheating: boolean };

/** The roles whose nodes get `ledger.balance` where there is a market. */
export const marketRoles = ['requester', 'provider', 'auditor'] as const;

export const MarketSchema = Schema.Struct({
  ...Object.fromEntries(
    Object.entries(marketParameterRules).map(([name, { usual, min, max, about }]) => [
      name,
      described(withDefault(between(min, max), usual), about),
    ]),
  ),
  allowProfitableCheating: described(
    withDefault(Schema.Boolean, false),
    'Lets a study use parameters under which cheating pays. Such a network cannot be deployed.',
  ),
});

export const marketParametersOf = (options: MarketOptions): MarketParameters =>
  Object.fromEntries(marketParameterNames.map((name) => [name, options[name]])) as MarketParameters;

/** Throws `SectionRefused` for parameters under which cheating pays. */
export function checkMarket(options: MarketOptions): void {
  const { assumedWithholders, beaconMembers, allowProfitableCheating } = options;
  if (assumedWithholders >= beaconMembers) {
    const message = `is ${beaconMembers}, and assumedWithholders is ${assumedWithholders}: the beacon needs an honest member, so raise it`;
    throw new SectionRefused(message, ['market', 'beaconMembers']);
  }
  const refusal = allowProfitableCheating ? undefined : deterrenceRefusal(options);
  if (refusal !== undefined) throw new SectionRefused(refusal, ['market', 'auditRateBps']);
}
