/** `orrery privacy spent`: the accounts of a site or of a worker's persons, or what the workers of a run charged. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { TraceRefused } from '../../../../judge/trace-format.ts';
import { compareText, parseNodeId } from '../../../../kernel/ids.ts';
import { alignRows } from '../../../../kernel/text/aligned-lines.ts';
import { counted, printable, printableJson } from '../../../../kernel/text/plain-words.ts';
import { sha256Node } from '../../../../platform/sha256.ts';
import {
  siteAccountIn,
  siteDelta,
  type SiteAccount,
} from '../../../../protocols/learning/private-training/site-budget.ts';
import { federatedRounds } from '../../../../protocols/learning/training/site-options.ts';
import { boundWords, budgetFaults, epsilonOf } from '../../../../protocols/personal-data/budget.ts';
import { accountsOf, type Account } from '../../../../protocols/personal-data/store.ts';
import { numberIn, observationsIn } from '../../../../report/run-tables/reading.ts';
import { namedRun } from '../../../../run/folder/named-run.ts';
import { openRunFolder } from '../../../../run/folder/open.ts';
import { runFiles } from '../../../../run/folder/place.ts';
import { CommandRefused } from '../../../../terminal/command-refused.ts';
import { exitCodes } from '../../../../terminal/exit-codes.ts';
import type { Surroundings } from '../../../../terminal/surroundings.ts';
import { now } from './document-files.ts';
import { peek, findWorkerFolder, isOwnSite, workerOf } from './worker-folder.ts';

export interface SpentFlags {
  readonly id?: string;
  readonly json?: boolean;
}

type Told = { readonly json: object; readonly lines: readonly string[] };

/** Against whom a node's ε holds. Without aggregators there is only DP-SGD. */
function observerOf(node: string): { readonly observer: string; readonly words: string } {
  const { role = federatedRounds.role } = parseNodeId(node) ?? {};
  // The owners of the market have the guarantees of workers.
  return role === federatedRounds.role || role === 'owner'
    ? { observer: 'aggregators', words: 'Each ε is against aggregators, who see which workers take part.' }
    : { observer: 'everyone', words: 'Each ε is against everyone, the nodes that see the updates included.' };
}

const aligned = (rows: readonly (readonly string[])[]): string[] => alignRows(rows.map((row) => row.map(printable)));

const consentWords = {
  revoked: 'revoked',
  expired: 'expired',
  notYetValid: 'not valid yet',
  invalidConsent: 'missing or damaged',
};

function rowOf({ subject, dataProduct, consent, until, hasKey, budget, limit, spent: epsilon }: Account): string[] {
  return [
    subject,
    dataProduct,
    consent === 'valid' ? `until ${until}` : consentWords[consent],
    hasKey ? 'kept' : 'destroyed',
    limit === null ? '-' : `ε = ${limit.epsilon}, δ = ${limit.delta}`,
    budget === 'intact' ? boundWords(epsilon!) : `unknown: ${budgetFaults[budget]}`,
  ];
}

/** Describes the privacy budget that a site has spent. Returns undefined if it has not trained on data of its own. */
function describeSiteSpending({ limit, charges, hasUnnoised, isByPerson }: SiteAccount): Told | undefined {
  if (charges.length === 0 && !hasUnnoised) return undefined;
  const delta = limit?.delta ?? siteDelta;
  const epsilon = epsilonOf(charges, delta);
  const unit = isByPerson ? 'person' : 'row';
  const lines = [
    charges.length > 0 && `All trainings with noise have spent ${boundWords(epsilon)} at δ = ${delta} for one ${unit}.`,
    hasUnnoised && "A training without noise has used this site's data. No ε bounds what it revealed.",
    limit === null ? 'Its last round had no limit.' : `Its last round had the limit ε = ${limit.epsilon}.`,
  ].filter((line) => line !== false);
  return { json: { unit, spent: epsilon, delta, limit, charges, hasUnnoised }, lines };
}

function describeWorkerSpending(given: string, id: string | undefined): Told {
  const folder = findWorkerFolder(given, id);
  const worker = workerOf(folder, id);
  const { observer, words: observerWords } = observerOf(worker);
  const persons = peek(folder, (vault) => accountsOf(vault, worker, now()));
  const faulty = persons.filter(({ budget }) => budget !== 'intact').length;
  const lines =
    persons.length === 0
      ? [`No person is enrolled at ${worker}, or its vault is lost. It releases nothing about any.`]
      : [
          ...aligned([['person', 'data product', 'consent', 'key', 'limit', 'spent'], ...persons.map(rowOf)]),
          observerWords,
          ...(faulty === 0
            ? []
            : [
                `A training with privacy releases nothing about the ${counted(faulty, 'person')} without an intact budget.`,
              ]),
        ];
  const site = describeSiteSpending(peek(folder, siteAccountIn));
  if (site === undefined && persons.length === 0 && isOwnSite(worker)) {
    return {
      json: { worker, observer, persons },
      lines: [`Nothing is spent: ${folder} records no training of ${worker}.`],
    };
  }
  if (site === undefined) return { json: { worker, observer, persons }, lines };
  return {
    json: { worker, observer, persons, site: site.json },
    lines: [...site.lines, ...(persons.length > 0 ? lines : [])],
  };
}

type WorkerAccount = { worker: string; charges: number; spent: number; limit: number | null; refusal: string | null };

function describeRunSpending(folder: string): Told {
  const run = openRunFolder(folder, { sha256: sha256Node, acceptPartial: true });
  const accounts = new Map<string, WorkerAccount>();
  try {
    const contradiction = run.observations === null ? 'it has no observations' : run.observations.verify();
    if (contradiction !== undefined) throw new TraceRefused(contradiction);
    for (const { node: worker, kind, data } of observationsIn(run.observations!.reader)) {
      if (kind !== 'budget-charged' && kind !== 'release-refused') continue;
      const before = accounts.get(worker) ?? { worker, charges: 0, spent: 0, limit: null, refusal: null };
      accounts.set(
        worker,
        kind === 'release-refused'
          ? { ...before, refusal: String(data['reason']) }
          : {
              ...before,
              charges: before.charges + 1,
              spent: Math.max(before.spent, numberIn(data, 'epsilon') ?? 0),
              limit: numberIn(data, 'budget') ?? null,
            },
      );
    }
  } catch (error) {
    if (!(error instanceof TraceRefused)) throw error;
    throw new CommandRefused(`what ${folder} spent cannot be read (${error.message}): run its scenario again`);
  } finally {
    run.close();
  }
  const workers = [...accounts.values()].sort((a, b) => compareText(a.worker, b.worker));
  const { observer, words: observerWords } = observerOf(workers[0]?.worker ?? '');
  if (!workers.some(({ charges }) => charges > 0)) {
    const why = 'it has no key privacy, was a mock, or ended before a round. That gives no guarantee';
    return { json: { observer, workers: [] }, lines: [`No worker of this run charged a budget: ${why}.`] };
  }
  const rows = workers.map(({ worker, charges, spent: epsilon, limit, refusal }) => [
    worker,
    String(charges),
    limit === null ? '-' : `ε = ${limit}`,
    boundWords(epsilon),
    refusal ?? '',
  ]);
  const header = ['worker', 'rounds charged', 'limit', 'most spent by a person', 'last refusal'];
  return { json: { observer, workers }, lines: [...aligned([header, ...rows]), observerWords] };
}

export function spent(argument: string, { id, json }: SpentFlags, { terminal }: Surroundings): number {
  const folder = namedRun(argument);
  const isRun =
    argument === 'latest' || [runFiles.scenario, runFiles.verdict].some((name) => existsSync(join(folder, name)));
  if (isRun && id !== undefined) {
    throw new CommandRefused(`--id goes with the folder of a worker, and ${argument} is a run: leave it out`);
  }
  const told = isRun ? describeRunSpending(folder) : describeWorkerSpending(folder, id);
  for (const line of json === true ? [printableJson(told.json)] : told.lines) terminal.result(line);
  return exitCodes.pass;
}
