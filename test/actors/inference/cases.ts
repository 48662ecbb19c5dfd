/** What the tests of all systems need to know of the system `inference`. */
import { idleCase } from '../../scenario/idle-case.ts';
import type { SystemCases } from '../../support/actors/system-cases.ts';

const inference = {
  model: 'tiny',
  weightsOn: [0, 1, 2],
  cacheTokens: 128,
  patience: '60s',
  requests: [{ at: '1s', prompt: 'Mars is', tokensMax: 6, times: 2, every: '5s' }],
};
const allLayers = { layers: [0, 8] };
const placement = {
  servers: { 'layer-server-00': allLayers, 'layer-server-01': allLayers, 'layer-server-02': allLayers },
};

export const cases: SystemCases = {
  tour: { scenario: 'paid-inference' },
  appliedKeys: {
    inference: `model precision weightsOn manifest requests verifyEvery concurrency queue chunkTokens deadlineMin
      patience batchTokens sessions sessionsPerClient cacheTokens sessionTimeout devicePolicy`,
    placement: 'memory servers replicas margin askEvery gatherFor handOverWithin fetchTimeout loadWithin',
    receipts: 'every credit price retryAfter giveUpAfter settleAfter forgiveAfter',
  },
  storingScenarios: { 'scenarios/paid-inference.yaml': [] },
  cuts: [
    {
      name: 'inference',
      words: {
        nodes: { 'layer-server': 3, 'inference-client': 1 },
        inference,
        placement,
        limits: { virtualTime: '2m' },
      },
      goal: { kind: 'inference-timed', count: 2 },
      midway: { observe: 'inference-token' },
      healsAfter: '20s',
      lasting: { 'layer-server-00': ['inference-client', 'layer-server'], 'layer-server-01': ['inference-client'] },
      healing: { 'inference-client-00': ['layer-server'] },
    },
    {
      // Each server has room for half of the model, so one half has a single holder until another server moves.
      name: 'placement',
      words: {
        nodes: { 'layer-server': 3, 'inference-client': 1 },
        limits: { virtualTime: '2m' },
        inference: { ...inference, cacheTokens: 64, verifyEvery: 'off', patience: '30s' },
        devices: [{ nodes: { 'layer-server': 'all' }, memory: '1300 KiB' }],
      },
      goal: { kind: 'inference-timed', count: 2 },
      midway: { observe: 'inference-token' },
      healsAfter: '20s',
      lasting: {
        'layer-server-00': ['inference-client', 'layer-server'],
        'layer-server-01': ['inference-client', 'layer-server'],
        'layer-server-02': ['inference-client', 'layer-server'],
      },
      healing: {},
    },
    {
      name: 'paid-inference',
      words: {
        nodes: { validator: 4, 'layer-server': 3, 'inference-client': 1 },
        inference,
        placement,
        receipts: { every: 4, credit: 16, price: 10, settleAfter: '500ms' },
        limits: { virtualTime: '60s' },
      },
      goal: { kind: 'receipt-settled', count: 4 },
      midway: { observe: 'inference-token' },
      healsAfter: '10s',
      lasting: { 'validator-00': ['layer-server', 'inference-client'] },
      healing: { 'layer-server-00': ['validator', 'inference-client'], 'inference-client-00': ['validator'] },
    },
  ],
  idleCases: [
    idleCase(
      'greedy inference',
      { 'layer-server': 1, 'inference-client': 1 },
      {
        inference: { requests: [{ prompt: 'a', tokensMax: 3 }], verifyEvery: 'off', weightsOn: [0, 0] },
      },
      {
        'inference.requests.0': { topK: 9, topP: 0, seed: 5, every: '1s' },
        inference: { 'weightsOn.1': 7 },
        'placement.servers': { 'layer-server-07': { memory: '1 MiB' } },
        receipts: { settleAfter: '1s' },
      },
    ),
  ],
};
