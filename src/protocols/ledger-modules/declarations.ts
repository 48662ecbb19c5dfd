/** What the modules of the ledger declare. */
// Written by `npm run reference` from src/actors/systems.ts and the folders of the systems. Do not edit.
import type { ModuleDeclaration } from '../chain/ledger/module.ts';
import * as inference from '../inference/ledger-declaration.ts';
import * as market from '../market/ledger-declaration.ts';

export type ModuleAction = inference.Types['action'] | market.Types['action'];
export type OptionsOfModules = inference.Types['options'] & market.Types['options'];
export type PlanOfModules = inference.Types['plan'] & market.Types['plan'];
export type ReplacedRules = inference.Types['rules'] & market.Types['rules'];

export const declarations: readonly ModuleDeclaration[] = [
  inference.declaration,
  market.declaration,
];
export const moduleActionSchemas = [
  inference.declaration.actionSchema,
  market.declaration.actionSchema,
] as const;
export const moduleEventFields = {
  ...inference.declaration.eventFields,
  ...market.declaration.eventFields,
};
export const moduleEventWords = {
  ...inference.declaration.eventWords,
  ...market.declaration.eventWords,
};
