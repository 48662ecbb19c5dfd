/**
 * The thief of a validator's vote key. It votes as its owner would until the key has lost its seat. From then on it
 * accuses that key of a double vote in the present epoch, which must cost nothing, and then in the key's last epoch.
 */
import { firstPlace, dataIn, ofValidators, post, type Place } from '../../../src/actors/chain/adversaries/lying.ts';
import { defineAdversary, ownPrefix } from '../../../src/authoring/actors/adversaries/define.ts';
import { vault } from '../../../src/authoring/actors/define.ts';
import { defineAct } from '../../../src/crypto/acts.ts';
import { publicKeyOf, secretOf, trustIn } from '../../../src/protocols/chain/acts.ts';
import { digestOf } from '../../../src/protocols/chain/ledger/blocks.ts';
import { ballotBytes, type Ballot, type SignedBallot } from '../../../src/protocols/chain/simplex/votes.ts';

const forgeEvidence = defineAct('thief/forge-evidence', (input: Place & { readonly epoch: number }, secrets) => {
  const { self, peers, epoch } = input;
  const { scheme, chain, signatures } = trustIn(secrets, {});
  const voteFor = (block: string): SignedBallot => {
    const ballot: Ballot = { vote: 'notarize', epoch, view: 1, parent: 0, digest: digestOf('forged', block) };
    return { ballot, signature: scheme.sign(secretOf(secrets, self, 'vote'), ballotBytes(chain, ballot)) };
  };
  const key = publicKeyOf(secrets, signatures, self, 'vote');
  return [
    { to: peers, message: { kind: 'Accused', evidence: { key, first: voteFor('one'), second: voteFor('two') } } },
  ];
});

export const keyThief = defineAdversary<Place>({
  ...ofValidators,
  name: 'key-thief',
  about: 'Forges double votes under a key that its account has replaced.',
  copies: 1,
  reads: {},
  acts: [forgeEvidence],
  start: firstPlace,
  notice: post,
  speak(place, command) {
    const entered = dataIn(command, 'epoch-entered');
    if (entered !== undefined) return { memory: { ...place, members: entered.members.map(({ node }) => node) } };

    const viewed = dataIn(command, 'view-entered');
    if (viewed === undefined || viewed.view % 4 !== 0 || place.members.includes(place.self)) return undefined;
    const epoch = viewed.view % 8 === 0 ? viewed.epoch - 1 : viewed.epoch;
    return { say: [command, vault(`${ownPrefix}forged evidence`, forgeEvidence.call({ ...place, epoch }))] };
  },
});
