/** A validator that keeps the vote keys which it knew when it skips an epoch, as it does after a restart. */
import { defineRole } from '../../../src/authoring/actors/define.ts';
import { defineAct } from '../../../src/crypto/acts.ts';
import { trustIn, trustSet } from '../../../src/protocols/chain/acts.ts';
import type { ValidatorSet } from '../../../src/protocols/chain/simplex/votes.ts';
import validator from './validator.ts';

const keepKeys = defineAct(trustSet.name, ({ set }: { readonly set: ValidatorSet }, vault): null => {
  const known = trustIn(vault, {}).set;
  const members = set.members.map((member) => ({
    ...member,
    key: known.members.find(({ account }) => account === member.account)?.key ?? member.key,
  }));
  return trustSet.run({ set: set.epoch > known.epoch + 1 ? { ...set, members } : set }, vault);
});

export default defineRole({ ...validator, acts: validator.acts!.map((act) => (act === trustSet ? keepKeys : act)) });
