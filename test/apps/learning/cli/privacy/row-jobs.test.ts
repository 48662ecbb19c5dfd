/** What the owner of a site is told about the jobs that read its rows, and about an erased person. */
import { expect, test } from 'vitest';
import { findRowJobs } from '../../../../../src/apps/learning/cli/privacy/row-jobs.ts';
import { describeSiteErasure } from '../../../../../src/apps/learning/cli/privacy/site-withdrawal.ts';

test('each job is judged by its own definition, and not by the next one', () => {
  const lines = [
    "train(step); job('plain', { run() {} });",
    'job("counts", { on: "train" });',
    "job('plain-too', { run() {} }); refit(step);",
    'job (`scores`, { on : `heldOut` });',
    "job('guess', { on: 'heldOut', gives: 'outputs' });",
    "job('python', { run: 'count' }); evaluate (step);",
  ];
  const makeJob = (name, line, isOwn, words) => ({
    name,
    place: `a.ts:${line}`,
    isOwn,
    about: expect.stringContaining(words),
  });
  expect(findRowJobs('a.ts', lines.join('\n'))).toEqual([
    makeJob('train', 1, false, "Orrery's training"),
    makeJob('evaluate', 6, false, "Orrery's evaluation"),
    makeJob('counts', 2, true, 'the training rows'),
    makeJob('scores', 4, true, 'the held-out rows'),
    makeJob('guess', 5, true, 'without their labels'),
    makeJob('python', 6, true, "the site's files"),
  ]);
});

const tell = (erasure, isReadByTrainer = false) =>
  describeSiteErasure('ada', 'data', { site: 'site', isReadByTrainer }, erasure).join('\n');

test('the owner learns which files still hold the rows, and whether the trainer reads them', () => {
  expect(tell(undefined)).toContain('has no rows of ada');
  expect(tell({ isNew: false })).toMatch(/ada was already erased.*no longer hold the rows/su);
  expect(tell({ isNew: true, files: ['a.csv'] })).toMatch(/ada is erased.*still in a\.csv\./su);
  const isWarned = (files, isReadByTrainer) => tell({ files }, isReadByTrainer).includes('takes no part');
  expect([isWarned(['a'], true), isWarned(['a'], false), isWarned([], true)]).toEqual([true, false, false]);
  const files = Array.from({ length: 22 }, (_, at) => `f${at}`);
  expect(tell({ files })).toContain('f19 and 2 more files.');
  expect(tell({ files: files.slice(0, 20) })).toContain('f19. ');
});

test('the owner learns of other spellings that were erased with the id', () => {
  expect(tell({ ids: ['ada'] })).not.toContain('spelling');
  expect(tell({ ids: ['ada', 'ADA'] })).toMatch(/spelling: "?ADA"?\./u);
});
