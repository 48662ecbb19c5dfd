/**
 * Ordinary accidents: a command that writes runs twice, onto files of the user, after an edit of its scenario, on a
 * full disk, and with a kill in the middle. No file of the user is lost, no stack trace is shown, and the same command
 * finishes the work afterwards.
 */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { assert, expect } from 'vitest';
import { isDraft } from '../../../src/platform/whole-file.ts';
import { randomFraction } from '../../support/random.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';
import { filesOf, imageOf, restoreImage, type Image } from './images.ts';
import { simulatedMachine, type Invocation, type Machine, type Outcome } from './machines.ts';
import { projectFiles, type Writer } from './project.ts';

type Accident = NonNullable<Invocation['accident']>;
type Counted = Awaited<ReturnType<typeof simulatedMachine>>;

const usersText = 'A year of my work, with no other copy.\n';

/**
 * Files that are no results: Orrery's notes for later commands, journals, those of an open database, and the cache of a
 * node, which is made again if it cannot be read.
 */
const bookkeeping = /^hunts\/(?:recent\/|latest-failure)|\.journal$|-(?:wal|shm)$|\/prepared\.cbor$/u;

/** 2 is a refused command, 3 a peer's refusal, 21 a live run whose node crashed, 26 an aborted run. */
const exitCodesAfter = { kill: [null, 2], 'full disk': [2, 3, 21, 26] };

/** A kept copy is written as a draft, which is linked and removed. */
const changesOfCopy = 3;

function drawn<Item>(items: readonly Item[], count: number): Item[] {
  const ranked = items.map((item) => ({ item, rank: randomFraction() }));
  return ranked
    .sort((left, right) => left.rank - right.rank)
    .slice(0, count)
    .map(({ item }) => item);
}

class Trial {
  readonly folder = temporaryFolder();
  readonly #writer: Writer;
  readonly #machine: Machine;
  #line = '';
  /** The files from before the command, but for those that it is meant to update. */
  #inputs = new Map<string, string>();

  constructor(writer: Writer, machine: Machine) {
    this.#writer = writer;
    this.#machine = machine;
  }

  async prepare(): Promise<void> {
    const { line, prepare, after = [], updates } = this.#writer;
    for (const [name, text] of Object.entries(projectFiles)) this.write(name, text);
    const addition = await prepare?.(this.folder);
    this.#line = typeof addition === 'string' ? `${line} ${addition}` : line;
    for (const earlier of after) {
      const { exitCode, output } = await simulatedMachine({ folder: this.folder, line: earlier });
      assert.equal(exitCode, 0, `${earlier}: ${output}`);
    }
    this.#inputs = new Map(
      [...this.files()].filter(([name]) => updates?.test(name) !== true && !bookkeeping.test(name)),
    );
  }

  files(): Map<string, string> {
    return filesOf(imageOf(this.folder));
  }

  write(name: string, text: string): void {
    mkdirSync(dirname(join(this.folder, name)), { recursive: true });
    writeFileSync(join(this.folder, name), text);
    if (this.#inputs.has(name)) this.#inputs.set(name, text);
  }

  /** Runs the command in this process, with no accident. */
  async run(situation: string, otherCodes: readonly number[]): Promise<Counted> {
    const outcome = await simulatedMachine({ folder: this.folder, line: this.#line, until: this.#writer.until });
    this.#expectNoHarm(outcome, situation, otherCodes);
    return outcome;
  }

  async runInto(accident: Accident, situation: string): Promise<Outcome> {
    const outcome = await this.#machine({ folder: this.folder, line: this.#line, until: this.#writer.until, accident });
    this.#expectNoHarm(outcome, situation, exitCodesAfter[accident.kind]);
    return outcome;
  }

  /** Checks what holds in every situation. */
  #expectNoHarm(outcome: Outcome, situation: string, otherCodes: readonly (number | null)[]): void {
    const { exitCode = 0 } = this.#writer;
    const told = `${situation}: ${outcome.output}`;
    assert.isFalse(/internal error|(?:^|\\n)\s+at .+:\d+:\d+/mu.test(outcome.output), `a stack trace, ${told}`);
    assert.oneOf(outcome.exitCode, [exitCode, ...otherCodes], told);
    const files = this.files();
    const lost = [...this.#inputs].filter(([name, text]) => files.get(name) !== text);
    assert.deepEqual(
      lost.map(([name]) => name),
      [],
      `lost files, ${told}`,
    );
  }

  /** Runs the command where it may have done its work already. */
  repeat(situation: string): Promise<Counted> {
    return this.run(situation, this.#writer.isOnce === true ? [2] : []);
  }

  /** Keys and times differ between runs, so a result counts as whole if it has most of its length, and can be used. */
  async expectResults(results: ReadonlyMap<string, string>, situation: string): Promise<void> {
    const { usedBy, varying } = this.#writer;
    const files = this.files();
    const torn = [...results].filter(
      ([name, text]) => varying?.test(name) !== true && (files.get(name)?.length ?? -1) < 0.75 * text.length,
    );
    assert.deepEqual(
      torn.map(([name]) => name),
      [],
      `missing or torn results, ${situation}`,
    );
    if (usedBy === undefined) return;
    const { exitCode, output } = await simulatedMachine({ folder: this.folder, line: usedBy });
    assert.equal(exitCode, 0, `${usedBy}, ${situation}: ${output}`);
  }

  async runOntoUsersFile(image: Image, name: string, isResult: boolean): Promise<void> {
    restoreImage(this.folder, image);
    this.write(name, usersText);
    const isReplaced = this.#writer.replaces?.test(name) === true && isResult;
    const { output } = await this.run(`with the user's ${name}`, isReplaced ? [] : [2]);
    const place = this.#findUsersText(name, output);
    if (isReplaced) assert.notEqual(place, name, `the user's ${name} is replaced: ${output}`);
    if (place === name || this.#writer.movesAside === true) return;
    const kept = /[^/]+\.before/u.exec(place)?.[0];
    assert.include(output, `${kept}.\n`, `the place of the user's ${name} is named`);
  }

  /** The command meets a file of the user, and then an accident. */
  async failOntoUsersFile(image: Image, name: string, accident: Accident): Promise<void> {
    restoreImage(this.folder, image);
    this.write(name, usersText);
    const situation = `a ${accident.kind} at change ${accident.change} with the user's ${name}`;
    await this.runInto(accident, situation);
    this.#findUsersText(name, situation);
    await this.run(`after ${situation}`, []);
    assert.notEqual(this.#findUsersText(name, `after ${situation}`), name, `it is replaced after ${situation}`);
  }

  /** The file's own place comes first: a command may leave it there and also copy it, as `deploy` does with a token. */
  #findUsersText(place: string, situation: string): string {
    const copies = [...this.files()].filter(([name, text]) => !isDraft(name) && text.includes(usersText));
    const found = copies.find(([name]) => name === place) ?? copies[0];
    assert.isDefined(found, `the user's ${place} is kept: ${situation}`);
    return found[0];
  }
}

/**
 * Tries up to `drawsMax` places for each accident. Kills and full disks happen on `machine`, and all other runs in this
 * process. `onlyAccidents` skips the trials without a kill or a full disk: those with a user's file in the way, and
 * that of `writer.edit`.
 */
export async function expectSurvival(
  writer: Writer,
  machine: Machine,
  drawsMax: number,
  { onlyAccidents = false } = {},
): Promise<void> {
  const trial = new Trial(writer, machine);
  const { folder } = trial;
  await trial.prepare();
  const fresh = imageOf(folder);
  const first = await trial.run('the first time', []);
  const done = imageOf(folder);
  const results = new Map(
    [...trial.files()].filter(([name, text]) => fresh.get(name)?.text !== text && !bookkeeping.test(name)),
  );
  expect(results.size, 'written files').toBeGreaterThan(0);
  const second = await trial.repeat('the second time');
  await trial.expectResults(results, 'the second time');

  const created = [...results.keys()].filter((name) => !fresh.has(name) && writer.varying?.test(name) !== true);
  if (!onlyAccidents) {
    for (const name of drawn(created, drawsMax)) await trial.runOntoUsersFile(fresh, name, true);
    const folders = [...new Set(created.map((name) => dirname(name)))];
    for (const name of drawn(folders, drawsMax)) await trial.runOntoUsersFile(done, join(name, 'logo.svg'), false);
  }

  const bytes = [...results.values()].reduce((sum, text) => sum + text.length + 4_096, 0);
  const moments = [
    { image: fresh, time: 'first', ...first },
    { image: done, time: 'second', ...second },
  ].flatMap((run) => Array.from({ length: run.changes }, (_, change) => ({ ...run, change })));
  for (const kind of ['full disk', 'kill'] as const) {
    for (const { image, time, change, changes } of drawn(moments, drawsMax)) {
      const situation = `a ${kind} at change ${change} of the ${time} time`;
      restoreImage(folder, image);
      const accident = { kind, change, freeBytes: Math.floor((bytes * change) / changes) };
      const cut = await trial.runInto(accident, situation);
      expect(cut.output, `a misleading message, ${situation}`).not.toMatch(/is damaged|\[object /u);
      const { output } = await trial.repeat(`after ${situation}`);
      await trial.expectResults(results, `after ${situation}: ${output}`);
    }
  }

  const replaced = created.filter((name) => writer.replaces?.test(name));
  for (const name of drawn(replaced, 1)) {
    const share = randomFraction();
    const [change, freeBytes] = [Math.floor(share * (first.changes + changesOfCopy)), Math.floor(share * bytes)];
    await trial.failOntoUsersFile(fresh, name, {
      kind: randomFraction() < 0.5 ? 'kill' : 'full disk',
      change,
      freeBytes,
    });
  }

  if (onlyAccidents || writer.edit === undefined) return;
  const [file, before, after] = writer.edit;
  restoreImage(folder, done);
  const text = readFileSync(join(folder, file), 'utf8');
  expect(text).toContain(before);
  trial.write(file, text.replace(before, after));
  await trial.run('after an edit', writer.isOnce === true || writer.refusesEdit === true ? [2] : []);
  const kept = new Set(trial.files().values());
  const irreplaceable = [...results].filter(([name]) => /\.(?:pem|key|wallet|safetensors)$/u.test(name));
  expect(
    irreplaceable.filter(([, content]) => !kept.has(content)).map(([name]) => name),
    'lost by an edit',
  ).toEqual([]);
}
