/** Lists the modules that systems add to the ledger. src/protocols/chain/ledger/module.ts describes their files. */
import { filesLike, identifierOf, linesOf, notice } from './system-lists.ts';

/** The text of each list, by its path from the root. No system is imported, because systems import these lists. */
export function ledgerLists(): Map<string, string> {
  if (filesLike('protocols/chain/ledger/module.ts').length === 0) return new Map();
  const systems = filesLike('protocols/*/ledger-module.ts').map((path) => path.split('/')[1]!);
  return new Map([
    ['src/protocols/ledger-modules/declarations.ts', declarationsSource(systems)],
    ['src/protocols/ledger-modules/modules.ts', modulesSource(systems)],
  ]);
}

function declarationsSource(systems: readonly string[]): string {
  const imports = systems.map((name) => `import * as ${identifierOf(name)} from '../${name}/ledger-declaration.ts';`);
  const names = systems.map(identifierOf);
  const types = (key: string): string[] => names.map((name) => `${name}.Types['${key}']`);
  const intersection = (key: string): string => types(key).join(' & ') || 'Record<never, never>';
  const rows = (before: string, after: string): string =>
    linesOf(names.map((name) => `  ${before}${name}.declaration${after},`));
  return `/** What the modules of the ledger declare. */
${notice}
import type { ModuleDeclaration } from '../chain/ledger/module.ts';
${linesOf(imports)}
export type ModuleAction = ${types('action').join(' | ') || 'never'};
export type OptionsOfModules = ${intersection('options')};
export type PlanOfModules = ${intersection('plan')};
export type ReplacedRules = ${intersection('rules')};

export const declarations: readonly ModuleDeclaration[] = [
${rows('', '')}];
export const moduleActionSchemas = [
${rows('', '.actionSchema')}] as const;
export const moduleEventFields = {
${rows('...', '.eventFields')}};
export const moduleEventWords = {
${rows('...', '.eventWords')}};
`;
}

function modulesSource(systems: readonly string[]): string {
  const imports = systems.map(
    (name) => `import { ledgerModule as ${identifierOf(name)} } from '../${name}/ledger-module.ts';`,
  );
  return `/** The modules of the ledger. Their hooks run in this order, that of their systems' names. */
${notice}
import type { LedgerModule } from '../chain/ledger/module.ts';
${linesOf(imports)}
export const ledgerModules: readonly LedgerModule[] = [${systems.map(identifierOf).join(', ')}];
`;
}
