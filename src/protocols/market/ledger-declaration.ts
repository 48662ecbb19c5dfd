/** What the market adds to the ledger's transactions, events and options. */
import * as Schema from 'effect/Schema';
import type { ModuleDeclaration, ModuleTypes } from '../chain/ledger/module.ts';
import type { MarketRules } from './books.ts';
import { CallSchema, FirstCallSchema, type Call } from './calls.ts';
import { dataCallSchemas, type DataCall } from './data-leases/calls.ts';
import { dataEventFields, dataEventWords } from './data-leases/events.ts';
import type { DataRules } from './data-leases/rules.ts';
import { marketEventFields, marketEventWords } from './events.ts';
import type { MarketOptions } from './options.ts';
import type { MarketParameters } from './parameters.ts';

export interface Types extends ModuleTypes {
  readonly action: { readonly type: 'market'; readonly call: Call | DataCall };
  readonly options: { readonly market?: MarketOptions };
  readonly plan: { readonly market?: MarketParameters };
  readonly rules: MarketRules & { readonly dataLeases?: DataRules };
}

export const declaration = {
  actionType: 'market',
  actionSchema: Schema.Struct({
    type: Schema.Literal('market'),
    call: Schema.Union([...CallSchema.members, ...dataCallSchemas]),
  }),
  frozenActionSchema: Schema.Struct({ type: Schema.Literal('market'), call: FirstCallSchema }),
  keyKind: 'market',
  governed: {
    // Parties read version 1 or 2 of the rules from the genesis, and version 3 asks nothing new of them. Version 1
    // lacks the field. Versions 4 and 5 change what parties do, so no proposal adopts or leaves them.
    marketRules: { key: 'market', field: 'rules', min: 3, max: 3, about: "The version of the market's rules." },
  },
  eventFields: { ...marketEventFields, ...dataEventFields },
  eventWords: { ...marketEventWords, ...dataEventWords },
} satisfies ModuleDeclaration<Types>;
