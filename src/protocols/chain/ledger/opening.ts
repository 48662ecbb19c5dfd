/** Which strangers a chain with `ledger.open` admits. */
import type { NetworkOpening } from '../../../authoring/protocols/define.ts';
import type { ValueMap } from '../../../kernel/codec.ts';
import { ledgerModules } from '../../ledger-modules/modules.ts';

/** The keys of the genesis tell the network from others, and stay when its roster grows. */
export function openingOfLedger(ledger: ValueMap): NetworkOpening | undefined {
  if (ledger['open'] !== true) return undefined;
  const roles = ['light-client', ...ledgerModules.flatMap((module) => module.openRoles?.(ledger) ?? [])];
  return { roles, identity: ledger['keys'] ?? {} };
}
