/** The large files of a run are compressed, and every command reads them as it reads plain ones. */
import { cpSync, existsSync, mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { gunzipSync, gzipSync } from 'node:zlib';
import * as fc from 'fast-check';
import { describe, expect, it, onTestFinished } from 'vitest';
import { openStoredRun } from '../../../src/explorer/opened-run.ts';
import { describeCredentialFiles } from '../../../src/platform/credential-files.ts';
import { addMasker, startMasking } from '../../../src/platform/masking.ts';
import { Masker } from '../../../src/programs/wire/masker.ts';
import { compressFile, compressLargeFiles } from '../../../src/run/folder/compress.ts';
import { compressedFormat, openRunFile } from '../../../src/run/folder/trace-files.ts';
import { systemsOnDemand as systems } from '../../../src/scenario/systems-on-demand.ts';
import { lowerLimit } from '../../support/lower-limit.ts';
import { orreryHere } from '../../support/orrery-here.ts';
import { skipWithout } from '../../support/platform.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

const { blockBytes } = compressedFormat;
const plainNames = ['events', 'journal.jsonl', 'observations', 'trace'];

/** A compressed file, and its plain bytes. */
function writeCompressed(length: number) {
  const plain = Buffer.from(Uint32Array.from({ length: Math.ceil(length / 4) }, (_, index) => index).buffer, 0, length);
  const path = join(temporaryFolder(), 'trace');
  writeFileSync(path, plain);
  compressFile(path);
  return { plain, path, stored: `${path}.gz` };
}

function readWhole(path: string): Buffer {
  const source = openRunFile(path);
  onTestFinished(() => source.close());
  return Buffer.from(source.read(0, source.length));
}

describe('a compressed file', () => {
  it.each([1, blockBytes, 2 * blockBytes + 5])(
    'of %i bytes gives any part of them, and all to gunzip',
    async (length) => {
      const { plain, path, stored } = writeCompressed(length);
      expect(existsSync(path)).toBe(false);
      expect(gunzipSync(readFileSync(stored)).equals(plain)).toBe(true);

      const source = openRunFile(path);
      onTestFinished(() => source.close());
      expect(source.length).toBe(length);
      const offsets = fc.oneof(fc.nat(length + 9), fc.constantFrom(0, blockBytes - 1, blockBytes, length));
      await fc.assert(
        fc.property(offsets, offsets, (offset, count) =>
          plain.subarray(offset, offset + count).equals(source.read(offset, count)),
        ),
        { numRuns: 20 },
      );
    },
  );

  it.each<[string, (bytes: Buffer) => Uint8Array]>([
    ['it is truncated', (bytes) => bytes.subarray(0, -1)],
    ['it is truncated', () => new Uint8Array(0)],
    ['it is damaged after byte 0', (bytes) => bytes.fill(7, 100, 104)],
    ['it is damaged', (bytes) => bytes.fill(0, compressedFormat.lengthAt, compressedFormat.dataAt)],
    ['it is damaged', (bytes) => bytes.fill(255, bytes.length - 4)],
    ['it has format 2, and this version reads format 1', (bytes) => bytes.with(compressedFormat.numberAt, 2)],
    ['Orrery has not compressed it, so unpack it with gunzip', (bytes) => gzipSync(gunzipSync(bytes))],
  ])('is refused with "%s"', (reason, spoil) => {
    const { path, stored } = writeCompressed(5_000);
    writeFileSync(stored, spoil(readFileSync(stored)));
    expect(() => readWhole(path)).toThrow(`cannot use ${stored}: ${reason}`);
  });

  it('is as private as the plain one', () => {
    skipWithout('fileModes');
    expect(statSync(writeCompressed(1).stored).mode & 0o077).toBe(0);
  });

  it('that a kill has left unfinished gives way to the plain one', () => {
    const { plain, path, stored } = writeCompressed(5_000);
    writeFileSync(stored, readFileSync(stored).subarray(0, 50));
    writeFileSync(path, plain);
    expect(readWhole(path).equals(plain)).toBe(true);
  });

  it('is searched for credentials as the plain one would be', async () => {
    const secret = 'MadeUpMadeUp-token';
    const folder = temporaryFolder();
    writeFileSync(join(folder, 'trace'), `${secret} `.repeat(500));
    writeFileSync(join(folder, 'events'), 'harmless');
    for (const name of ['trace', 'events']) compressFile(join(folder, name));
    onTestFinished(startMasking());
    addMasker(new Masker([secret]));
    expect(await describeCredentialFiles([folder])).toEqual([expect.stringMatching(/: trace\.gz\.$/u)]);
  });

  it('that cannot be written leaves the plain one, with a note', () => {
    lowerLimit('plainRunFileBytesMax', 2);
    const folder = temporaryFolder();
    writeFileSync(join(folder, 'trace'), 'large');
    writeFileSync(join(folder, 'events'), 'no');
    mkdirSync(join(folder, 'trace.gz'));
    expect(compressLargeFiles(folder)).toEqual([expect.stringContaining('trace stays uncompressed: cannot write')]);
    expect(['trace', 'events'].map((name) => readFileSync(join(folder, name), 'utf8'))).toEqual(['large', 'no']);
  });
});

describe('the large files of a run', () => {
  const fixture = join(import.meta.dirname, '../../compatibility/stored/compressed');
  const scenario = `name: few
nodes: { bootstrap: 1, aggregator: 1, worker: 3, client: 1 }
training: { model: bowl, dimensions: 4, rounds: 2, selection: { workers: 2 } }
expect: [{ eventually: training finished }, { always: { attendance: ">= 3" } }]
`;

  it('are compressed, and the run is replayed, explained and replaced as any other', async () => {
    lowerLimit('plainRunFileBytesMax', 100);
    const folder = temporaryFolder();
    const command = (...words: string[]) => orreryHere(words, { folder });
    const recordsOf = (run: string) =>
      readdirSync(join(folder, run))
        .filter((name) => plainNames.includes(name.replace('.gz', '')))
        .sort();
    writeFileSync(join(folder, 'few.yaml'), scenario);
    expect((await command('run', 'few.yaml', '--no-report', '--out', 'large')).stdout).toContain('verdict=fail');
    expect(recordsOf('large')).toEqual(plainNames.map((name) => `${name}.gz`));

    expect((await command('replay', 'large')).stdout).toContain('verdict=fail');
    expect((await command('why', 'large')).stdout).toContain('attendance');
    await command('run', 'few.yaml', '--no-report', '--out', 'large');
    expect(readdirSync(folder).filter((name) => name.startsWith('large'))).toEqual(['large']);
  });

  it('of a stored run give the same report, exports and events as their plain forms', async () => {
    const readAll = async (isPlain: boolean) => {
      const folder = temporaryFolder();
      const path = join(folder, 'run');
      cpSync(fixture, path, { recursive: true });
      for (const name of isPlain ? plainNames : []) {
        writeFileSync(join(path, name), gunzipSync(readFileSync(join(path, `${name}.gz`))));
      }
      const exported = [];
      for (const format of ['perfetto', 'shiviz', 'otel', 'jsonl', 'tensorboard']) {
        const { exitCode, stdout } = await orreryHere(['export', 'run', '--format', format, '--out', '-'], { folder });
        expect([format, exitCode]).toEqual([format, 0]);
        exported.push(stdout);
      }
      await orreryHere(['report', 'run', '--out', 'page.html'], { folder });
      const run = openStoredRun(path, { systems, dataFolder: undefined });
      onTestFinished(() => run.close());
      const events = Array.from({ length: run.events.length }, (_, index) => run.events.at(index));
      expect(events.length).toBeGreaterThan(50);
      return { exported, events, page: readFileSync(join(folder, 'page.html'), 'utf8').replaceAll(folder, '') };
    };
    expect(await readAll(false)).toEqual(await readAll(true));
  });
});
