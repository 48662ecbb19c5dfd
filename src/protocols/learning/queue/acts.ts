/** The acts by which the vault of a steward signs and verifies the list of trainings. */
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

export const verifyList = defineAct(
  'queue/verify',
  ({ offered, networkKey }: { readonly offered: Value; readonly networkKey: string }, vault): CheckedList =>
    checkList(offered, networkKey, vaultSignatureScheme(vault).verify),
);

/** The id of a submitted training. */
export const drawTrainingId = defineAct('queue/draw-id', (_: Record<never, never>, vault): string =>
  toHex(vault.random(16)),
);
