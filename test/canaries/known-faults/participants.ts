/**
 * The workload. In each block a participant mostly does what is due, by a random one of the calls that fit. It also
 * falls silent for a whole state, comes late, sends any plausible call out of turn, skips steps, and uses amounts from
 * one token to beyond 2^53.
 */
import { beaconCall, callsAbout, consentCall, secretOf } from '../../../src/apps/market/models/market/calls.ts';
import {
  committedIn,
  firstModel,
  modelOf,
  stepsMost,
  terms,
  work,
} from '../../../src/apps/market/models/market/work.ts';
import type { Value } from '../../../src/kernel/codec.ts';
import { fromBigInt, type Unsigned } from '../../../src/kernel/numbers/integers.ts';
import { entryAt, type Key } from '../../../src/protocols/chain/ledger/entries.ts';
import type { StateTree } from '../../../src/protocols/chain/ledger/state-tree.ts';
import type { MarketRules } from '../../../src/protocols/market/books.ts';
import type { Call, CallOf } from '../../../src/protocols/market/calls.ts';
import {
  admissionKey,
  beaconKey,
  consentKey,
  memberKey,
  sponsorKey,
  type Lease,
  type MarketJob,
} from '../../../src/protocols/market/entries.ts';
import { owesSecret, type Duty } from '../../../src/protocols/market/jobs/duties.ts';
import type { MarketParameters } from '../../../src/protocols/market/parameters.ts';
import { openSegment } from '../../../src/protocols/market/work-proof/audits.ts';
import { solveTicket, ticketDigest } from '../../../src/protocols/market/work-proof/difficulty.ts';
import { segmentOf } from '../../../src/protocols/market/work-proof/terms.ts';
import type { Participant } from './chain.ts';
import type { Luck } from './luck.ts';
import type { Parts } from './parts.ts';
import type { Reports } from './properties.ts';

/** What all participants see before the block of `height`. `luck` is that of the run. */
export type Scene = {
  readonly state: StateTree;
  readonly height: number;
  readonly parameters: MarketParameters;
  readonly jobs: readonly MarketJob[];
  readonly jobsMost: number;
  readonly parts: Parts;
  readonly rules: MarketRules;
  readonly luck: Luck;
  readonly report: <Kind extends keyof Reports>(kind: Kind, data: Reports[Kind]) => void;
};

/** The calls that answer a duty. One that is listed more often is drawn more often. */
const answers: Readonly<Record<Duty, readonly Call['type'][]>> = {
  fund: ['fund'],
  answer: ['accept', 'accept', 'accept', 'accept', 'decline'],
  commit: ['commit'],
  reveal: ['reveal'],
  audit: ['attest', 'attest', 'dispute'],
  review: ['approve', 'approve', 'dispute'],
  split: ['split'],
  choose: ['choose'],
  witness: ['witness'],
  claim: ['claim'],
};

const jobsAtOnce = 2;
const nearMissTries = 96;

export class Turn {
  readonly #scene: Scene;
  readonly #self: Participant;
  readonly #luck: Luck;

  constructor(scene: Scene, self: Participant) {
    this.#scene = scene;
    this.#self = self;
    this.#luck = scene.luck.of(`${self.name} ${scene.height}`);
  }

  /** An account sends one call a block at most. */
  call(): Call | undefined {
    const { account, side } = this.#self;
    if (this.#luck.happens('strays', side === 'stranger' ? 70 : 8)) return this.#anyCall();
    if (side === 'stranger') return this.#jobCall();
    const beacon = this.#entry(beaconKey)!;
    if (owesSecret(beacon, account) && !this.#isSilentIn(`round ${beacon.round}`)) {
      return beaconCall(account, this.#entry(memberKey(account))!.commitments, beacon.round);
    }
    return this.#jobCall() ?? (side === 'sponsor' ? this.#sponsorCall() : this.#memberCall(side));
  }

  #entry<Entry extends Value>(key: Key<Entry>): Entry | undefined {
    return entryAt(this.#scene.state, key);
  }

  #isSilentIn(state: string): boolean {
    return this.#scene.luck.of(this.#self.name).happens(state, 15);
  }

  #amount(name: string, least: number, bits: readonly number[]): Unsigned {
    return fromBigInt(
      BigInt(least) +
        ((BigInt(this.#luck.below(name, 1 << 30)) << BigInt(this.#luck.pick(`${name} bits`, bits))) >> 30n),
    )!;
  }

  #anyCall(): Call | undefined {
    const [{ jobs, parameters }, luck] = [this.#scene, this.#luck];
    if (luck.happens('is about a job', 75) && jobs.length > 0) {
      const job = jobs.reduce((best, one) => (luck.below(one.id, 1 << 20) > luck.below(best.id, 1 << 20) ? one : best));
      return luck.pick('call', callsAbout(job, parameters.segments)).call;
    }
    const type = luck.pick('type', [
      'update',
      'update',
      'leave',
      'withdraw',
      'join',
      'join',
      'revoke-consent',
    ] as const);
    if (type === 'update') {
      return { type, stake: this.#amount('stake', 0, [0, 20]), ...this.#settings(this.#self.side) };
    }
    if (type === 'join') return this.#join('worker', this.#nearMiss());
    return type === 'revoke-consent' ? { type, consent: this.#consent().manifest.hash } : { type };
  }

  #jobCall(): Call | undefined {
    const [{ jobs, parts, height }, { account }, luck] = [this.#scene, this.#self, this.#luck];
    for (const job of jobs) {
      let duty = parts.dutyOf(job, account, height);
      // Many claim some deadlines at once, and the ledger's sweep gets the others.
      const isWatched = duty === 'claim' && this.#scene.luck.happens(`${job.id} ${job.offers} ${job.status}`, 50);
      if (isWatched && luck.happens('claims', 50)) return { type: 'claim', job: job.id };
      // After a deadline, a party may still try what it has missed.
      if (duty === 'claim') duty = parts.dutyOf(job, account, job.deadline);
      else if (duty !== undefined && this.#isSilentIn(`${job.id} ${job.offers} ${job.status} ${job.move}`)) {
        duty = undefined;
      }
      if (duty !== undefined) return this.#answer(job, duty);
    }
    return undefined;
  }

  #answer(job: MarketJob, duty: Duty): Call | undefined {
    const [{ parameters, report }, luck] = [this.#scene, this.#luck];
    if (duty === 'commit') report('training-begun', { account: this.#self.account, job: job.id });
    if (duty === 'audit' && luck.happens('checks', 55)) return this.#audit(job, job.lease!);
    const [type, cheats] = [luck.pick('answer', answers[duty]), luck.happens('cheats', 45)];
    const calls = callsAbout(job, parameters.segments).filter(
      ({ call, isDishonest }) => call.type === type && (cheats || !isDishonest),
    );
    return calls.length === 0 ? undefined : luck.pick('contents', calls).call;
  }

  #audit({ id: job }: MarketJob, lease: Lease): Call {
    const {
      parts,
      parameters: { segments },
      report,
    } = this.#scene;
    const { skipped } = committedIn(lease, segments)!;
    for (const [about, { before, after }] of lease.ends.entries()) {
      const segment = segmentOf(lease, segments, lease.challenge!.segments[about]!);
      const finding = parts.checkSegment(
        work,
        openSegment(work, modelOf(before), segment),
        segment,
        before,
        after,
        new Uint8Array(32),
      );
      const hasSkippedStep = skipped !== null && skipped >= segment.first && skipped < segment.first + segment.steps;
      report('segment-checked', { job, lease: lease.number, finding, hasSkippedStep });
      if (finding === 'wrong') return { type: 'dispute', job, lease: lease.number, about };
    }
    return { type: 'attest', job, lease: lease.number, finding: 'sound' };
  }

  /** The first consent of this account that is not granted yet, or still valid. */
  #consent(): CallOf<'grant-consent'> {
    const { height } = this.#scene;
    for (let number = 0; ; number += 1) {
      const call = consentCall(
        this.#self.account,
        number,
        height + this.#luck.pick('consent lasts', [15, 1_000, 1_000]),
      );
      const entry = this.#entry(consentKey(call.manifest.hash));
      if (entry === undefined || (!entry.isRevoked && entry.until >= height)) return call;
    }
  }

  #sponsorCall(): Call | undefined {
    const [{ height, jobsMost }, luck] = [this.#scene, this.#luck];
    const { drafted: number, jobs } = this.#entry(sponsorKey(this.#self.account)) ?? { drafted: 0, jobs: [] };
    if (number >= jobsMost || jobs.length >= jobsAtOnce) return undefined;
    const grant = this.#consent();
    const { hash: consent, purpose } = grant.manifest;
    if (this.#entry(consentKey(consent)) === undefined) return grant;
    const steps = 1 + luck.below('steps', stepsMost);
    return {
      type: 'draft',
      number,
      node: 'requester-00',
      terms,
      artifact: firstModel,
      consent,
      purpose,
      steps,
      speedMin: 0,
      reward: this.#amount('reward', steps, [0, 12, 12, 30, 60]),
      expiresAt: height + luck.pick('job lasts', [6, 30, 30]),
    };
  }

  #settings(side: Participant['side']): Pick<CallOf<'update'>, 'slots' | 'priceMin' | 'commitment'> {
    const { account } = this.#self;
    if (side !== 'auditor') return { slots: 1 + this.#luck.below('slots', 2), priceMin: 0, commitment: null };
    return {
      slots: 0,
      priceMin: 0,
      commitment: secretOf(account, (this.#entry(memberKey(account))?.commitments ?? 0) + 1).commitment,
    };
  }

  #memberCall(role: 'worker' | 'auditor'): Call | undefined {
    const member = this.#entry(memberKey(this.#self.account));
    if (member?.standing === 'active' || this.#luck.happens('waits', 40)) return undefined;
    if (member?.standing === 'paused') {
      return { type: 'update', stake: this.#amount('stake', 0, [20]), ...this.#settings(role) };
    }
    if (member !== undefined && member.stake !== 0) return { type: 'withdraw' };
    return member?.standing === 'banned'
      ? undefined
      : this.#join(role, role === 'worker' ? this.#solvedTicket() : null);
  }

  #join(role: 'worker' | 'auditor', ticket: CallOf<'join'>['ticket']): Call {
    const { workerStakeMin, auditorStakeMin } = this.#scene.parameters;
    const stake = this.#amount('stake', role === 'worker' ? workerStakeMin : auditorStakeMin, [20, 66, 66, 66]);
    return {
      type: 'join',
      role,
      node: role === 'worker' ? 'provider-00' : 'auditor-00',
      stake,
      ticket,
      ...this.#settings(role),
    };
  }

  #puzzle(): { seed: string; challenge: string; target: bigint; first: number } {
    const [{ parts, rules, parameters, height }, admission] = [this.#scene, this.#entry(admissionKey)!];
    const [seed, target] = [admission.seeds[0]!, rules.ticketTarget(admission, parameters, height)];
    return {
      seed,
      target,
      challenge: parts.ticketChallenge(seed, this.#self.account),
      first: this.#luck.below('nonce', 1 << 30),
    };
  }

  #solvedTicket(): CallOf<'join'>['ticket'] {
    const { seed, challenge, target, first } = this.#puzzle();
    const nonce = solveTicket(challenge, target, first, 1_000);
    if (nonce === undefined) return null;
    this.#scene.report('ticket-solved', { account: this.#self.account, height: this.#scene.height });
    return { seed, nonce };
  }

  /** The try that misses the target by the least. */
  #nearMiss(): CallOf<'join'>['ticket'] {
    const { seed, challenge, target, first } = this.#puzzle();
    const misses = Array.from({ length: nearMissTries }, (_, tried) => first + tried)
      .map((nonce) => ({ nonce, by: BigInt(`0x${ticketDigest(challenge, nonce)}`) - target }))
      .filter(({ by }) => by > 0n);
    return misses.length === 0
      ? null
      : { seed, nonce: misses.reduce((best, one) => (one.by < best.by ? one : best)).nonce };
  }
}
