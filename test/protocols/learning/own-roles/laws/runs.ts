/** Small runs of the protocols in this folder, with the laws that their runs without faults teach. */
import { join } from 'node:path';
import { runScenario } from 'orrery/testing';
import { learnLawsOfTest } from '../../../../../src/testing/learned-laws.ts';

export const folder = join(import.meta.dirname, '../../../../actors/learning/own-roles');

/** The shares of 168 rows differ among five devices, so weighing by rows differs from weighing equally. */
export const makeScenario = (roles, words = {}) => ({
  name: 'laws',
  nodes: { ...(roles.length > 1 && { server: 1 }), device: 5 },
  expect: [{ sometimes: 'round-finished' }],
  ...words,
  training: { dataset: 'csv:rows.csv', model: 'softmax', rounds: 9, localEpochs: 1, ...words.training },
});

export const runPlain = (roles, words = {}) => runScenario(makeScenario(roles, words), { folder, roles });

export async function runWithLaws(roles, words = {}) {
  const scenario = makeScenario(roles, words);
  const { set, failure } = await learnLawsOfTest(scenario, { folder, roles });
  return failure ?? runScenario(scenario, { folder, roles, set });
}

/** The first sentence of each finding. */
export const listSentences = ({ findings }) => findings.map(({ message }) => message.split('. ')[0]);

export const listWarnings = ({ execution }) => execution.evidence.brokenLaws?.map(({ because }) => because) ?? [];

const pause = (who, at, time) => ({ id: 'pause', at, for: time, pause: who });

/** Written faults, each of which triggers some of the planted bugs. */
export const faults = {
  slowAnswer: [
    pause({ device: '0..0' }, 'round 2', '500ms'),
    { ...pause({ device: '1..1' }, 'round 2', '750ms'), id: 'other' },
  ],
  missedRound: [pause({ device: '0..0' }, 'round 2', '1s')],
  lateMissedRound: [pause({ device: '0..0' }, 'round 4', '1s')],
  failedAttempt: [pause({ device: '0..3' }, 'round 4', '1s')],
  lostRound: [
    {
      id: 'cut',
      at: 'round 3',
      for: '1s',
      link: { from: { server: 'all' }, to: { device: '0..0' }, break: '100%' },
    },
  ],
  serverRestart: [{ id: 'kill', at: 'round 5', kill: { server: 1 }, restart: '50ms' }],
  deviceRestart: [{ id: 'kill', at: 'round 7', kill: { device: '0..0' }, restart: '50ms' }],
};
