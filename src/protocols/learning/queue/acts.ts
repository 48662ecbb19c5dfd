/**
 * The acts by which a steward (protocol.ts) signs and verifies the list of trainings. An *act* is a function that runs
 * inside a node's vault (kernel/vault.ts).
 */
import { vaultSignatureScheme, signerOf } from '../../../authoring/protocols/roster/acts.ts';
import { signDocument } from '../../../authoring/protocols/roster/signed-roster.ts';
import { defineAct } from '../../../crypto/acts.ts';
import type { Value } from '../../../kernel/codec.ts';
import { toHex } from '../../../kernel/encoding/bytes.ts';
import { checkList, documentOfList, listFormat, type CheckedList, type SignedList } from './list.ts';

export const signList = defineAct(
  'queue/sign',
  ({ version, trainings }: Pick<SignedList, 'version' | 'trainings'>, vault): SignedList => {
    const signature = signDocument(signerOf(vault), documentOfList(version, trainings));
    return { format: listFormat, version, trainings, signature };
  },
);

type OfferedList = {
  readonly offered: Value;
  /** The registrar's present key. */
  readonly networkKey: string;
  /** How often the registrar's key has been replaced; absent if never. */
  readonly keyNumber?: number;
};

export const verifyList = defineAct(
  'queue/verify',
  ({ offered, networkKey: key, keyNumber }: OfferedList, vault): CheckedList =>
    checkList(offered, key, vaultSignatureScheme(vault).verify, keyNumber),
);

/** The id of a submitted training. */
export const drawTrainingId = defineAct('queue/draw-id', (_: Record<never, never>, vault): string =>
  toHex(vault.random(16)),
);
