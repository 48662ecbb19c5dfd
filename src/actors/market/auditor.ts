/**
 * The role `auditor`: it contributes secrets to the random beacon, and checks the leases for which the beacon draws it.
 * It is a reconciler, which party/role.ts explains.
 */
import { stakeOf } from '../../protocols/market/economy/workload.ts';
import { beaconKey, memberKey, type Beacon } from '../../protocols/market/entries.ts';
import { signCommitting, type Committing } from '../../protocols/market/exchange/acts.ts';
import { owesSecret } from '../../protocols/market/jobs/duties.ts';
import { read } from '../chain/client/reader.ts';
import type { ChainStep } from '../chain/client/step.ts';
import { ensureDisputeStates } from './auditor/audits.ts';
import { deliveries } from './auditor/deliveries.ts';
import type { AuditorState } from './auditor/state.ts';
import { prepareAudit } from './auditor/trials.ts';
import { memberRole } from './party/leaving.ts';
import {
  mayJoin,
  memberTransaction,
  missingStake,
  takeMemberProof,
  takesPartInJob,
  withdrawalOf,
} from './party/membership.ts';
import { playersOf } from './party/role.ts';
import type { PendingTransaction } from './party/state.ts';

const sitsInBeacon = ({ beacon, account }: AuditorState): boolean => beacon?.open?.members.includes(account) === true;

/** The `sign` of a call to which the vault adds the commitment to the auditor's next secret. */
const committingSigner =
  ({ member }: AuditorState, call: Committing): PendingTransaction['sign'] =>
  (ordered) =>
    signCommitting.call({ ...ordered, commitments: member?.commitments ?? 0, call });

/** Reveals the auditor's secret if the beacon awaits it. Every lease waits for the beacon, so this goes first. */
function beaconTransaction(step: ChainStep, state: AuditorState): PendingTransaction | undefined {
  const { beacon, beaconAt, member, memberAt, account } = state;
  if (beacon === null || member === null || !owesSecret(beacon, account)) return undefined;
  if (step.height >= beacon.open!.deadline) return undefined;
  const { round } = beacon;
  const shownAt = Math.min(beaconAt, memberAt);
  return { name: `beacon ${round}`, deadline: 0, shownAt, sign: committingSigner(state, { type: 'beacon', round }) };
}

/**
 * Joins, ends a pause, or withdraws. The end of a pause commits to a new secret, since a late call may have shown the
 * old one.
 */
function membershipTransaction(step: ChainStep, state: AuditorState): PendingTransaction | undefined {
  const { member, stake } = state;
  const settings = { slots: 0, priceMin: 0 };
  if (mayJoin(state)) {
    const call = { type: 'join', role: 'auditor', node: step.profile.self, stake, ticket: null, ...settings } as const;
    return memberTransaction(state, 'join', committingSigner(state, call));
  }
  if (sitsInBeacon(state)) return undefined;
  if (member?.standing !== 'paused') return withdrawalOf(step, state);
  const call = { type: 'update', stake: missingStake(step, state), ...settings } as const;
  return memberTransaction(state, 'update', committingSigner(state, call));
}

export const auditor = memberRole<AuditorState>(
  'Stakes, gives secrets to the beacon, checks sampled work, and disputes what is false.',
  {
    side: 'auditor',
    initial({ config }, party) {
      const { workload, player, parameters } = party;
      const colludes = player.strategy === 'colluding';
      const friends = colludes ? playersOf(config, 'worker', 'colluding') : [];
      const ring = colludes ? playersOf(config, 'auditor', 'colluding') : [];
      const stake = stakeOf(workload, 'auditor', workload.stepGas, parameters);
      return { ...party, member: null, memberAt: 0, stake, friends, ring, ringKeys: [], beacon: null, beaconAt: 0 };
    },
    others: ({ ring }) => ring,
    start: (own, ringKeys) => own.set({ ringKeys }),
    poll(step, { state }) {
      read(step, memberKey(state.account));
      read(step, beaconKey);
    },
    moves: takesPartInJob,
    proved(step, own, key, value) {
      if (key === beaconKey) own.set({ beacon: value as Beacon, beaconAt: step.height });
      takeMemberProof(step, own, key, value, () => false);
    },
    wishes(step, own) {
      ensureDisputeStates(step, own);
      return [beaconTransaction(step, own.state), membershipTransaction(step, own.state)];
    },
    wishFor: prepareAudit,
    beside: deliveries,
    overtakenAt({ beacon, beaconAt, account }, call) {
      if (call.type !== 'beacon' || beacon === null) return undefined;
      if (beacon.round > call.round) return beaconAt;
      return beacon.round === call.round && !owesSecret(beacon, account) ? beaconAt : undefined;
    },
  },
);
