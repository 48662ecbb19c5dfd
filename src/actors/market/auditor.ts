/** The role `auditor`: it gives its secrets to the beacon, and checks the leases for which it is drawn. */
import { stakeOf } from '../../protocols/market/economy/workload.ts';
import { beaconKey, memberKey, type Beacon } from '../../protocols/market/entries.ts';
import { signCommitting, type Committing } from '../../protocols/market/exchange/acts.ts';
import { owesSecret } from '../../protocols/market/jobs/duties.ts';
import { read } from '../chain/client/reader.ts';
import type { Step } from '../chain/client/step.ts';
import { prepareDefences } from './auditor/audits.ts';
import { deliveries } from './auditor/deliveries.ts';
import type { State } from './auditor/state.ts';
import { auditOf } from './auditor/trials.ts';
import { memberRole } from './party/leaving.ts';
import { mayJoin, memberProved, memberWish, missingStake, takesPart, withdrawalOf } from './party/membership.ts';
import { playersOf } from './party/role.ts';
import type { Wish } from './party/state.ts';

const sitsInBeacon = ({ beacon, account }: State): boolean => beacon?.open?.members.includes(account) === true;

const committing =
  ({ member }: State, call: Committing): Wish['sign'] =>
  (ordered) =>
    signCommitting.call({ ...ordered, commitments: member?.commitments ?? 0, call });

/** Every lease waits for the beacon, so its secret goes before all else. */
function secretOf(step: Step, state: State): Wish | undefined {
  const { beacon, beaconAt, member, memberAt, account } = state;
  if (beacon === null || member === null || !owesSecret(beacon, account) || step.height >= beacon.open!.deadline) {
    return undefined;
  }
  const { round } = beacon;
  const shownAt = Math.min(beaconAt, memberAt);
  return { name: `beacon ${round}`, deadline: 0, shownAt, sign: committing(state, { type: 'beacon', round }) };
}

/** A return commits to a new secret, since a late call may have shown the old one. */
function standingOf(step: Step, state: State): Wish | undefined {
  const { member, stake } = state;
  const settings = { slots: 0, priceMin: 0 };
  if (mayJoin(state)) {
    const call = { type: 'join', role: 'auditor', node: step.profile.self, stake, ticket: null, ...settings } as const;
    return memberWish(state, 'join', committing(state, call));
  }
  if (sitsInBeacon(state)) return undefined;
  if (member?.standing !== 'paused') return withdrawalOf(step, state);
  return memberWish(
    state,
    'update',
    committing(state, { type: 'update', stake: missingStake(step, state), ...settings }),
  );
}

export const auditor = memberRole<State>(
  'Stakes, gives secrets to the beacon, checks sampled work, and disputes what is false.',
  {
    side: 'auditor',
    initial({ config }, party) {
      const { workload, player, parameters } = party;
      const [friends = [], ring = []] =
        player.strategy === 'colluding'
          ? [playersOf(config, 'worker', 'colluding'), playersOf(config, 'auditor', 'colluding')]
          : [];
      const stake = stakeOf(workload, 'auditor', workload.stepGas, parameters);
      return { ...party, member: null, memberAt: 0, stake, friends, ring, ringKeys: [], beacon: null, beaconAt: 0 };
    },
    others: ({ ring }) => ring,
    start: (own, ringKeys) => own.set({ ringKeys }),
    poll(step, { state }) {
      read(step, memberKey(state.account));
      read(step, beaconKey);
    },
    moves: takesPart,
    proved(step, own, key, value) {
      if (key === beaconKey) own.set({ beacon: value as Beacon, beaconAt: step.height });
      memberProved(step, own, key, value, () => false);
    },
    wishes(step, own) {
      prepareDefences(step, own);
      return [secretOf(step, own.state), standingOf(step, own.state)];
    },
    wishFor: auditOf,
    beside: deliveries,
    overtakenAt({ beacon, beaconAt, account }, call) {
      if (call.type !== 'beacon' || beacon === null) return undefined;
      return beacon.round > call.round || (beacon.round === call.round && !owesSecret(beacon, account))
        ? beaconAt
        : undefined;
    },
  },
);
