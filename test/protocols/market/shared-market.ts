/** A market in which several sponsors compete for one worker. */
import { jobIdOf, sponsorKey } from '../../../src/protocols/market/entries.ts';
import { digest } from '../chain/ledger/test-chain.ts';
import { manifestOf, TestMarket } from './test-market.ts';

export const sponsors = ['a', 'b', 'c', 'd', 'e'];
export const adoptRules3 = { title: 'Take turns', changes: [{ parameter: 'marketRules', value: 3 }] };

export class SharedMarket extends TestMarket {
  constructor(rules: number, parameters: object = {}) {
    super({ rules, sweepBlocks: 8, ...parameters }, 2, sponsors, { timelockBlocks: 2 });
    this.call('wen', { ...this.update('wen'), slots: 1 });

    const { data } = this.draftOf().terms;
    for (const name of sponsors) {
      this.call(name, { type: 'grant-consent', manifest: manifestOf(name), data, sponsor: digest(name), until: 1_000 });
    }
  }

  /** Drafts and funds up to 32 jobs in one block. Returns the reasons of the refused calls. */
  post(name: string, count = 1, reward = 1_600): string[] {
    const first = this.entry(sponsorKey(digest(name)))?.drafted ?? 0;
    const calls = Array.from({ length: count }, (_, index) => first + index).flatMap((number) => [
      this.draftOf({ number, reward, consent: manifestOf(name).hash }),
      { type: 'fund' as const, job: jobIdOf(digest(name), number), baseFeeMax: 1_000 },
    ]);
    const { refused } = this.block(calls.map((call, ahead) => this.transaction(name, { type: 'market', call }, ahead)));
    return refused.map(({ reason }) => reason);
  }

  /** A job as its sponsor and number, such as `a0`. */
  labelOf(job: string): string {
    const drafts = this.events('job-drafted');
    const { sponsor } = drafts.find((draft) => draft.job === job)!;
    const number = drafts.filter((draft) => draft.sponsor === sponsor).findIndex((draft) => draft.job === job);
    return `${sponsors.find((name) => digest(name) === sponsor)}${number}`;
  }

  /** The worker answers so many offers: it declines those of absent sponsors late, and trains the others. */
  answerOffers(count: number, absent: readonly string[] = []): string[] {
    return Array.from({ length: count }, () => {
      const job = this.member('wen').jobs[0]!;
      const { sponsor, deadline, offers: offer, leases } = this.job(job);
      if (absent.map(digest).includes(sponsor)) {
        this.until(deadline - 1);
        this.call('wen', { type: 'decline', job, offer });
      } else {
        this.revealed(undefined, this.committed(undefined, this.assigned(job)));
        this.call(this.labelOf(job)[0]!, { type: 'approve', job, lease: leases + 1 });
      }
      return this.labelOf(job);
    });
  }
}
