/** The drawn tables of tools/bench/features.ts. Each has ten numbers, a category and a label. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { drawBetween, streamOf } from '../../../src/ml/streams.ts';

const numbers = Array.from({ length: 10 }, (_, at) => ({ name: `m${at}`, deviation: at + 1, weight: at / 3 - 1.5 }));
const mean = 20;
const wards = ['A', 'B', 'C', 'D', 'E', 'F'];
const header = [...numbers.map(({ name }) => name), 'ward', 'outcome'].join();
const rowsOfPerson = 3;
/** One person in so many has not consented. */
const personsPerRefusal = 20;
const sites = ['east', 'north', 'south'];

/** The file of each site, below the benchmark's folder. */
export const siteFiles: readonly string[] = sites.map((site) => `sites/${site}/rows.csv`);

/** What the sites agree on, as `training.sites` takes it. */
export const siteSettings = {
  folder: 'sites',
  classes: ['well', 'ill'],
  columns: { ...Object.fromEntries(numbers.map(({ name, deviation }) => [name, { mean, deviation }])), ward: wards },
};

/** The label is the last field of a row, and follows a logistic model of the other fields. */
export function drawRows(count: number): string[] {
  const stream = streamOf({ low: 1, high: 0 });
  return Array.from({ length: count }, () => {
    const ward = Math.floor(drawBetween(stream, 0, 1_000)) % wards.length;
    let logit = 0.3 * (ward - 2.5);
    const fields = numbers.map(({ deviation, weight }) => {
      const standardised = drawBetween(stream, -Math.sqrt(3), Math.sqrt(3));
      logit += weight * standardised;
      return (mean + deviation * standardised).toFixed(3);
    });
    const isIll = drawBetween(stream, 0, 1) < 1 / (1 + Math.exp(-logit));
    return [...fields, wards[ward], isIll ? 'ill' : 'well'].join();
  });
}

function writeLines(file: string, first: string, lines: readonly string[]): void {
  mkdirSync(dirname(file), { recursive: true });
  writeFileSync(file, `${first}\n${lines.join('\n')}\n`);
}

/** Writes rows as they are. */
export function writeTable(file: string, rows: readonly string[]): void {
  writeLines(file, header, rows);
}

/** Gives each row a person and a consent, and deals the persons to the files. A person's rows lie far apart. */
export function writeVisits(folder: string, files: readonly string[], rows: readonly string[]): void {
  const persons = Math.ceil(rows.length / rowsOfPerson);
  for (const [index, file] of files.entries()) {
    const visits = rows.flatMap((row, at) => {
      const person = at % persons;
      if (person % files.length !== index) return [];
      return `P${String(person).padStart(7, '0')},${row},${person % personsPerRefusal === 0 ? 'no' : 'yes'}`;
    });
    writeLines(join(folder, file), `patient_id,${header},consent`, visits);
  }
}
