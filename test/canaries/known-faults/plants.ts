/** The thirty known faults (docs/guides/known-faults.md). No role and no property knows which of them is planted. */
import {
  altered,
  lifeCycleBugs,
  onBooks,
  withCalls,
  withParameters,
} from '../../../src/apps/market/models/market/plants.ts';
import { fromHex } from '../../../src/kernel/encoding/bytes.ts';
import { fromBigInt, toBigInt } from '../../../src/kernel/numbers/integers.ts';
import { least, shareOf } from '../../../src/protocols/chain/ledger/amounts.ts';
import { digestOf } from '../../../src/protocols/chain/ledger/blocks.ts';
import { entryAt, reputationKey } from '../../../src/protocols/chain/ledger/entries.ts';
import type { Action } from '../../../src/protocols/chain/ledger/transactions.ts';
import { quorumOf } from '../../../src/protocols/chain/simplex/votes.ts';
import { drawChallenge } from '../../../src/protocols/market/audits/beacon.ts';
import { drawWeighted } from '../../../src/protocols/market/audits/draws.ts';
import type { MarketRules } from '../../../src/protocols/market/books.ts';
import { marketJobKey, rosterKey, undrawnKey } from '../../../src/protocols/market/entries.ts';
import { unitsOf } from '../../../src/protocols/market/pricing/prices.ts';
import { soundRules as sound } from '../../../src/protocols/market/rules.ts';
import { blockUs, soundParts, type Parts } from './parts.ts';

type Plant = Partial<Parts>;

const inLedger = (rules: MarketRules): Plant => ({ rulesAt: () => rules });

const ofPandacea = {
  ...Object.fromEntries(Object.entries(lifeCycleBugs).map(([name, rules]) => [name, inLedger(rules)])),

  // The settings belong to the market itself, which sends no calls.
  P9: inLedger(
    withCalls({
      update: (books, from, call) => (books.caller === null ? sound.calls.update(books, from, call) : 'notOwner'),
    }),
  ),

  // Decay counts the whole periods since the last change, and each change starts the count again.
  P10: inLedger(
    onBooks((books) => ({
      pay(account, earning, amount, job) {
        const { draft, height } = books;
        const { score, at } = draft.get(reputationKey(account)) ?? { score: 0, at: height };
        const lost =
          Math.floor((height - at) / draft.parameters.reputationPeriodBlocks) * draft.parameters.reputationDecay;
        if (earning === 'work' && score > lost) draft.set(reputationKey(account), { score: score - lost, at: height });
        books.pay(account, earning, amount, job);
      },
    })),
  ),

  // A deposit is a share of the units of work, taken for tokens.
  P11: inLedger(
    withCalls({
      dispute(books, from, call) {
        const [{ parameters }, job] = [books, books.job(call.job)];
        const share = Number(
          shareOf(unitsOf(job?.lease?.steps ?? 0, job?.terms.stepGas ?? 0, parameters), parameters.depositBps),
        );
        return sound.calls.dispute(
          withParameters(books, { depositBps: 0, depositMin: Math.max(share, parameters.depositMin) }),
          from,
          call,
        );
      },
    }),
  ),

  // A client calls a function that the ledger does not have. Only the cast lets this compile.
  P12: {
    actionOf: (call) =>
      ({ type: 'market', call: call.type === 'approve' ? { ...call, type: 'finalize' } : call }) as Action,
  },

  // The audit of the state looks for locks under the ids 0 to 99, but ids are hashes.
  P13: {
    auditOf(ledger) {
      const { kind, data } = soundParts.auditOf(ledger);
      const jobs = Array.from({ length: 100 }, (_, id) =>
        entryAt(ledger.state, marketJobKey(id.toString(16).padStart(64, '0'))),
      );
      return { kind, data: { ...data, locks: jobs.filter((job) => job !== undefined).length } };
    },
  },

  // The catalogue is written out, not derived.
  P14: {
    catalogue: [
      ...soundParts.catalogue.filter(
        (kind) => !['reputation-changed', 'parameter-changed', 'dispute-opened'].includes(kind),
      ),
      'reputation-awarded',
      'reputation-decayed',
      'reputation-threshold-updated',
      'staked',
      'unstaked',
    ],
  },

  // A worker takes an offer for a lease.
  P15: {
    dutyOf(job, account, height) {
      const duty = soundParts.dutyOf(job, account, height);
      return duty === 'answer' ? 'commit' : duty;
    },
  },

  // An unreadable budget becomes a new one.
  P16: { budgetIn: (record, first) => soundParts.budgetIn(record, first) ?? first },
} satisfies Record<string, Plant>;

const oracleKey = 'f'.repeat(64);

const ofBcai = {
  // Only the first byte is compared.
  B1: inLedger({ ...sound, meetsTarget: (digest, target) => BigInt(`0x${digest.slice(0, 2)}`) <= target >> 248n }),

  // The solver hashes the bytes of the seed, and the ledger hashes its hexadecimal digits.
  B2: { ticketChallenge: (seed, account) => digestOf('market-ticket', [fromHex(seed), account]) },

  // An auditor takes the worker's word.
  B3: { checkSegment: () => 'sound' },

  // The challenge comes from the worker's own commitment.
  B4: inLedger(
    withCalls({
      commit(books, from, call) {
        const refusal = sound.calls.commit(books, from, call);
        if (refusal !== undefined) return refusal;
        const job = books.job(call.job)!;
        books.remove(undrawnKey, job.id);
        return void drawChallenge(books, job, job.lease!.commitment!.round, call.root, false);
      },
    }),
  ),

  // The wall clock decides whether an offer is too old.
  B5: {
    rulesAt: (now) =>
      withCalls({
        accept: (books, from, call) =>
          now >= ((books.job(call.job)?.deadline ?? 0) + 1) * blockUs
            ? 'deadlinePassed'
            : sound.calls.accept(books, from, call),
      }),
  },

  // The target moves by 5% in floating point, as the time of this block says.
  B6: {
    rulesAt: (now) => ({
      ...sound,
      ticketTarget: (admission, parameters, height) =>
        BigInt(
          Number(sound.ticketTarget({ ...admission, count: 0 }, parameters, height)) *
            (now > height * blockUs ? 1.05 : 0.95),
        ),
    }),
  },

  // The median deviation is always 0, so each finding that differs from the median counts as an outlier.
  B7: inLedger(
    withCalls({
      attest(books, from, call) {
        const given = (books.job(call.job)?.lease?.seats ?? []).flatMap(({ finding }) => finding ?? []).toSorted();
        const refusal = sound.calls.attest(books, from, call);
        if (refusal !== undefined || call.finding === (given[given.length >> 1] ?? call.finding)) return refusal;
        return void books.slash(
          from,
          'falseAttestation',
          shareOf(books.member(from).stake, books.parameters.auditorSlashBps),
          call.job,
        );
      },
    }),
  ),

  // Auditors are drawn with replacement, and repeats are dropped.
  B8: inLedger({
    ...sound,
    drawAuditors(seed, candidates, count) {
      const weights = candidates.map(({ stake }) => toBigInt(stake));
      const drawn = Array.from(
        { length: count },
        (_, place) => candidates[drawWeighted(seed, `auditor ${place}`, weights)]?.account ?? [],
      );
      return [...new Set(drawn.flat())];
    },
  }),

  // Power is summed in 32-bit floating point.
  B9: {
    isQuorum: (set, signers) =>
      signers.reduce((sum, signer) => Math.fround(sum + Math.fround(set.members[signer]!.power)), 0) >=
      Math.fround(quorumOf(set)),
  },

  // A key in the source may set the measured speed of all workers.
  B10: inLedger(
    withCalls({
      update(books, from, call) {
        if (from !== oracleKey) return sound.calls.update(books, from, call);
        for (const worker of books.list(rosterKey('worker'))) {
          books.changeMember(worker, { speed: call.slots * books.parameters.stepGasMax });
        }
        return undefined;
      },
    }),
  ),

  // The pay is the reward times a share in 32-bit floating point, as far as the escrow holds it.
  B11: inLedger(
    withCalls({
      accept(books, from, call) {
        const job = books.job(call.job);
        if (job !== undefined && job.offer !== null) {
          const [{ first, steps }, reward] = [job.offer, Math.fround(Number(toBigInt(job.reward)))];
          const upTo = (step: number): bigint =>
            BigInt(Math.floor(Math.fround(reward * Math.fround(step / job.steps))));
          books.putJob({
            ...job,
            offer: { ...job.offer, pay: least(job.offer.pay, fromBigInt(upTo(first + steps) - upTo(first))!) },
          });
        }
        return sound.calls.accept(books, from, call);
      },
    }),
  ),

  // The machine has no limit of gas.
  B12: { execute: (code, inputs) => soundParts.execute(code, inputs, Infinity) },

  // A claim reads the job as it was before the block, so a second one completes a settled job again.
  B13: inLedger(
    withCalls({
      claim(books, from, call) {
        if (books.job(call.job)?.status !== 'settled') return sound.calls.claim(books, from, call);
        return sound.calls.claim(
          altered(books, { job: (id) => books.draft.before(marketJobKey(id)), release: () => undefined }),
          from,
          call,
        );
      },
    }),
  ),

  // Stake is free as soon as its member leaves.
  B14: inLedger(
    withCalls({
      leave: (books, from, call) => sound.calls.leave(withParameters(books, { leaveBlocks: 0 }), from, call),
    }),
  ),
} satisfies Record<string, Plant>;

const plants: Readonly<Record<string, Plant>> = { none: {}, ...ofPandacea, ...ofBcai };

export const plantNames = Object.keys(plants);

export const partsWith = (planted: string): Parts => ({ ...soundParts, ...plants[planted] });
