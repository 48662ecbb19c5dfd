/** What a party decides from its folder, in cases that a run reaches only with many jobs or hostile nodes. */
import { expect, test } from 'vitest';
import { ChainStep, type ClientContext } from '../../../src/actors/chain/client/step.ts';
import { prepareDisputeMove, trainedLabel } from '../../../src/actors/market/party/disputing.ts';
import { bundleLabel, queueBlobRequest, serveBlobRequests } from '../../../src/actors/market/party/exchange.ts';
import { changeJobFolder, putItem, stateLabel } from '../../../src/actors/market/party/folders.ts';
import type { JobScope, PartyState } from '../../../src/actors/market/party/state.ts';
import type { BlobRef } from '../../../src/kernel/storage/blobs.ts';
import { uploadsMax } from '../../../src/protocols/market/audits/disputes.ts';
import { partBytes } from '../../../src/protocols/market/calls.ts';
import { memberKey, uploadsKey } from '../../../src/protocols/market/entries.ts';

const blob = (name: string, bytes = 1) => ({ blob: name, bytes }) as BlobRef;

/** The job and the party have only the fields that these decisions read. */
function caseOf(fields: object, height = 100) {
  const [rejected, sent] = [[] as string[], [] as string[]];
  const context = { ticks: 0, reads: [], follower: { trusted: { height } } } as unknown as ClientContext;
  const step = new ChainStep(context, { at: 0, mono: 0, dice: 0 });
  step.reject = (reason) => void rejected.push(reason);
  step.send = (to) => void sent.push(to);
  const own = {
    state: {
      parameters: { segments: 4, moveBlocks: 20 },
      folders: {},
      making: {},
      requests: [],
      uploads: 0,
      uploadsAt: 0,
    },
    set: (changes: Partial<PartyState>) => void Object.assign(own, { state: { ...own.state, ...changes } }),
  };
  const job = {
    id: 'job',
    node: 'requester-00',
    terms: { stepGas: 1_000 },
    offer: null,
    lease: null,
    parts: 0,
    deadline: 120,
    ...fields,
  };
  const scope = { step, own, job } as unknown as JobScope;
  changeJobFolder(scope.own, 'job', { job: scope.job, shownAt: height });
  putItem(scope.own, 'job', bundleLabel, 0, blob('bundle'));
  return { ...scope, rejected, sent, reads: () => step.context.reads.map(({ key }) => key) };
}

function flood({ step, own }: JobScope): void {
  for (let n = 0; n < 256; n += 1) {
    queueBlobRequest(step, own, `provider-1${n % 8}`, { kind: 'StateWanted', job: 'job', state: `${n}` });
  }
}

test('strangers that fill the table do not keep a seated auditor out', () => {
  const scope = caseOf({ lease: { seats: [{ node: 'auditor-00', finding: null }] } });
  flood(scope);
  for (const node of ['auditor-00', 'auditor-01']) {
    queueBlobRequest(scope.step, scope.own, node, { kind: 'BundleWanted', job: 'job' });
  }
  serveBlobRequests(scope.step, scope.own, undefined);
  expect([scope.sent, scope.rejected]).toEqual([['auditor-00'], ['rateLimited']]);
});

test('a worker that asks before the proof of its offer gets through a full table when it asks again', () => {
  const scope = caseOf({});
  const ask = (): void =>
    queueBlobRequest(scope.step, scope.own, 'provider-00', { kind: 'BundleWanted', job: 'other' });
  flood(scope);
  putItem(scope.own, 'other', bundleLabel, 0, blob('bundle'));
  ask();
  changeJobFolder(scope.own, 'other', { job: caseOf({ id: 'other', offer: { worker: 'wen' } }).job });
  serveBlobRequests(scope.step, scope.own, undefined);
  expect([scope.rejected, scope.reads()]).toEqual([['rateLimited'], [memberKey('wen')]]);
  changeJobFolder(scope.own, 'other', { offered: { worker: 'wen', node: 'provider-00' } });
  ask();
  serveBlobRequests(scope.step, scope.own, undefined);
  expect(scope.sent).toEqual(['provider-00']);
});

test.each([
  ['split', trainedLabel, null, 0, 70, { first: 25, steps: 10 }],
  ['witness', trainedLabel, null, 80, 1, { first: 75, steps: 5 }],
  ['choose', 'repetition', null, 50, 12, { first: 50, steps: 6 }],
  ['split', trainedLabel, 1, 0, 100, { first: 25, steps: 25 }],
] as const)(
  'a %s starts from the nearest true checkpoint of the %s',
  (turn, label, falseSegment, first, steps, span) => {
    const whole = { first: 0, steps: 100, before: 'at 0' };
    const scope = caseOf({
      lease: { ...whole, number: 1 },
      dispute: { subject: 'lease', whole, range: { first, steps, before: 'lost' } },
    });
    putItem(scope.own, 'job', label, 1, {
      checkpoints: [0, 25, 50, 75, 100].map((step) => blob(`at ${step}`)),
      falseSegment,
    });
    prepareDisputeMove(scope, turn);
    expect(scope.step.commands).toMatchObject([{ input: { span, state: blob(`at ${span.first}`) } }]);
  },
);

test('an upload of several parts waits for a place, but not beyond half of its turn', () => {
  const tried = (bytes: number, height: number, uploads: number, uploadsAt: number) => {
    const scope = caseOf({ dispute: { subject: 'delivery', range: { after: 'result' } } }, height);
    putItem(scope.own, 'job', stateLabel('result'), 0, blob('result', bytes));
    scope.own.set({ uploads, uploadsAt });
    return [prepareDisputeMove(scope, 'witness') !== undefined, ...scope.reads()];
  };
  expect(tried(partBytes, 101, uploadsMax, 101)).toEqual([true]);
  expect(tried(partBytes + 1, 101, 0, 99)).toEqual([false, uploadsKey]);
  expect(tried(partBytes + 1, 109, uploadsMax, 108)).toEqual([false, uploadsKey]);
  expect(tried(partBytes + 1, 109, uploadsMax - 1, 109)).toEqual([true]);
  expect(tried(partBytes + 1, 110, uploadsMax, 110)).toEqual([true]);
});
