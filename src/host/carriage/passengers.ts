/** Rules for passengers and their carriers (carriage.ts) that the simulator and live nodes share. */
import { carrySend } from '../../authoring/actors/carrier.ts';
import type { RoleDefinition } from '../../authoring/actors/define.ts';
import { usesVault } from '../../crypto/vault.ts';
import type { ValueMap } from '../../kernel/codec.ts';
import type { NodeSpecification } from '../node-specification.ts';
import type { OperationOutcome } from '../operations.ts';

/** After a carrier has declined an operation, the next one of that name waits this long. */
export const afterDeclineUs = 100_000;

/** Whether a role gets `linkUp` and `linkDown`. Datagrams have no links, carried or not. */
export const hearsOfLinks = ({ protocols }: RoleDefinition): boolean =>
  protocols.some(({ transport }) => transport === 'stream');

/** The private input fields of a carrier's operation: the content of `carry.send`, if the carrier has a vault. */
export const privateFieldsOf = (carrier: NodeSpecification, name: string): string[] =>
  name === carrySend && usesVault(carrier) ? ['content'] : [];

/** The pieces in the outcome of `carry.receive`. */
export function piecesInOutcome(outcome: OperationOutcome): Uint8Array[] {
  const contents = 'result' in outcome ? (outcome.result as ValueMap | null)?.['contents'] : undefined;
  return Array.isArray(contents) ? contents.filter((content) => content instanceof Uint8Array) : [];
}
