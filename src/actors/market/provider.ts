/**
 * The role `provider`: a worker of the market. It joins with a proof-of-work ticket, checks the leases that are offered
 * to it, and trains those that it accepts. It is a reconciler, which party/role.ts explains.
 */
import { reputationKey, type ReputationEntry } from '../../protocols/chain/ledger/entries.ts';
import { genesisPlanOf } from '../../protocols/chain/ledger/genesis.ts';
import { isHolder } from '../../protocols/market/audits/unaudited.ts';
import { tokensOf } from '../../protocols/market/economy/profits.ts';
import { identityStakesOf } from '../../protocols/market/economy/strategies.ts';
import { providerStakeOf } from '../../protocols/market/economy/workload.ts';
import {
  admissionKey,
  consentKey,
  hasEnded,
  memberKey,
  type Admission,
  type MarketJob,
} from '../../protocols/market/entries.ts';
import { read } from '../chain/client/reader.ts';
import { dropItems, leaseNumberOf, putItem, stateLabel } from './party/folders.ts';
import { memberRole } from './party/leaving.ts';
import { mayJoin, takeMemberProof, takesPartInJob, withdrawalOf } from './party/membership.ts';
import { folderAt, playersOf } from './party/role.ts';
import { noteSponsorAnswer } from './provider/absent-sponsors.ts';
import { creditingOf, finishTicketTask, isTicketOutdated, prepareJoin, resumptionOf } from './provider/joining.ts';
import { ensureOpening, prepareCommit, prepareReveal, trainLeases } from './provider/leases.ts';
import { consentLabel, prepareOfferAnswer } from './provider/offers.ts';
import type { ProviderState } from './provider/state.ts';

export const provider = memberRole<ProviderState>(
  'Stakes, trains the leases that the market offers it, and proves its work.',
  {
    side: 'worker',
    initial({ config, self }, party) {
      const { player, workload, parameters } = party;
      const plan = genesisPlanOf(config);
      const balance = plan.accounts.find(({ name }) => name === self)?.balance;
      const wanted = providerStakeOf(workload, parameters, balance === undefined ? Infinity : tokensOf(balance));
      const stakes = identityStakesOf(player, wanted, parameters);
      // A Sybil attacker has several identities. Each node is one identity, so the attacker owns consecutive nodes.
      const sybils = playersOf(config, 'worker', 'sybil');
      const owner = sybils[sybils.indexOf(self) - (sybils.indexOf(self) % stakes.length)] ?? self;
      return {
        ...party,
        member: null,
        memberAt: 0,
        stake: stakes[0]!,
        owner,
        ledger: plan.parameters,
        reputation: null,
        friends: player.strategy === 'colluding' ? playersOf(config, 'auditor', 'colluding') : [],
        friendKeys: [],
        credited: workload.credits?.[self] ?? null,
        creditedKey: null,
        admission: null,
        admissionAt: 0,
        search: null,
      };
    },
    others: ({ friends, credited }) => (credited === null ? friends : [...friends, credited]),
    start(own, keys) {
      const { length } = own.state.friends;
      own.set({ friendKeys: keys.slice(0, length), creditedKey: keys[length] ?? null });
    },
    owner: ({ owner }) => owner,
    poll(step, { state }) {
      read(step, memberKey(state.account));
      if (state.memberAt === 0 || mayJoin(state)) read(step, admissionKey);
      if (state.player.strategy === 'hoarding') read(step, reputationKey(state.account));
    },
    moves: takesPartInJob,
    proved(step, own, key, value) {
      const { account, folders } = own.state;
      if (key === admissionKey) own.set({ admission: value as Admission, admissionAt: step.height });
      if (key === reputationKey(account)) own.set({ reputation: value as ReputationEntry | null });
      for (const { job } of Object.values(folders)) {
        if (job?.offer?.worker !== account) continue;
        if (key === consentKey(job.consent)) {
          putItem(own, job.id, consentLabel(job), leaseNumberOf(job), value ?? false);
        }
      }
      // The next worker, or a sponsor that was away, may need the model that this provider made.
      takeMemberProof(step, own, key, value, (held) => isHolder(held, step.profile.self));
      const id = folderAt(own.state, key);
      const job = value as MarketJob | null;
      if (id !== undefined && job !== null && hasEnded(job.status)) {
        dropItems(step, own, id, (label) => label !== stateLabel(job.artifact));
      }
    },
    wishes(step, own) {
      trainLeases(step, own);
      return [
        prepareJoin(step, own),
        creditingOf(own.state),
        resumptionOf(step, own.state),
        withdrawalOf(step, own.state),
      ];
    },
    wishFor(scope, duty) {
      if (duty === 'answer') return prepareOfferAnswer(scope);
      return duty === 'commit' ? prepareCommit(scope) : prepareReveal(scope);
    },
    overtakenAt: (state, call) =>
      call.type === 'join' && isTicketOutdated(state, call.ticket!) ? state.admissionAt : undefined,
    heardFrom: noteSponsorAnswer,
    opener: ensureOpening,
    computed: finishTicketTask,
  },
);
