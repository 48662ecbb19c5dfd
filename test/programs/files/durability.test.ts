/** What kills and power failures leave of files, on a machine without Node. */
import { describe, expect, test } from 'vitest';
import type { DiskFault } from '../../../src/faults/faults.ts';
import { seedKey } from '../../../src/kernel/draws.ts';
import { encodedSize } from '../../../src/kernel/encoding/encoded-size.ts';
import { fileDamage } from '../../../src/programs/machine/files/damage.ts';
import { openFlags } from '../../../src/programs/machine/files/descriptors.ts';
import { pageBytes } from '../../../src/programs/machine/files/pages.ts';
import type { BundleFiles } from '../../../src/programs/machine/files/volume.ts';
import { Machine } from '../../../src/programs/machine/machine.ts';
import { FileDisk } from '../../../src/simulator/node/storage.ts';
import { randomInt } from '../../support/random.ts';

const { O_RDONLY, O_RDWR, O_WRONLY, O_CREAT, O_APPEND, O_TRUNC, O_SYNC } = openFlags;
const [replacing, appending] = [O_WRONLY | O_CREAT | O_TRUNC, O_WRONLY | O_CREAT | O_APPEND];

class Computer {
  readonly disk = new FileDisk({ saveUs: 1_000, bytesMax: 2 ** 30 }, fileDamage);
  machine!: Machine;
  savedBytes = 0;
  #nowUs = 0;

  constructor(files?: BundleFiles) {
    this.restart({ files });
  }

  restart({ fault = {}, files }: { fault?: DiskFault; files?: BundleFiles | undefined } = {}): this {
    const { records } = this.disk.recover(seedKey(randomInt(2 ** 30), 0), fault);
    const disk = this.disk.state(fault, fault.lyingSync === true ? 'liar' : '');
    this.machine = new Machine({ self: 'a-00', incarnation: 0, known: { a: ['a-00'] } }, 'wake', files);
    this.machine.take({ type: 'restored', records, disk, startUs: this.#nowUs, at: 0, mono: 0, dice: 1 });
    return this;
  }

  /** Does `work` as one call and one step. */
  call(work: (machine: Machine) => unknown): this {
    this.machine.drive.call(() => work(this.machine));
    for (const command of this.machine.endStep(Infinity)) {
      if (command.type === 'save' && this.disk.tryCache(command, this.#nowUs)) {
        this.savedBytes += encodedSize(command.changes!);
      }
    }
    return this;
  }

  wait(seconds: number): this {
    this.#nowUs += seconds * 1e6;
    this.machine.clock.monoUs += seconds * 1e6;
    return this;
  }

  #open(path: string, flags: number, use: (descriptor: number) => unknown): this {
    return this.call(({ descriptors }) => {
      const descriptor = descriptors.open(path, flags, 0o644);
      use(descriptor);
      descriptors.close(descriptor);
    });
  }

  write = (path: string, text: string, flags: number = replacing): this =>
    this.#open(path, flags, (to) => this.machine.descriptors.writeAll(to, Buffer.from(text, 'latin1')));
  sync = (path: string): this => this.#open(path, O_RDONLY, (one) => this.machine.descriptors.sync(one));
  rename = (from: string, to: string): this => this.call(({ names }) => names.rename(from, to));

  read(path: string): string | undefined {
    const inode = this.machine.names.lookUp(path);
    return inode && Buffer.from(this.machine.drive.volume.read(inode, 0, Infinity)).toString('latin1');
  }

  losePower(seed: number, fault: DiskFault = {}): this {
    this.disk.losePower(seedKey(seed, 0), fault, this.#nowUs);
    return this.restart();
  }

  /** All names, attributes and contents. */
  picture(path = '/app'): unknown {
    const { attributes, entries, links, number, target } = this.machine.names.find(path, false);
    const inside = entries && this.machine.names.list(path).map(([name]) => this.picture(`${path}/${name}`));
    return { path, ...attributes, links, number, inside: inside ?? (target || this.read(path)) };
  }
}

/** What the file `f`, which safely held `old`, may hold after `work` and a power failure. */
function outcomes(work: (computer: Computer) => Computer, fault: DiskFault = {}, path = 'f'): (string | undefined)[] {
  const after = (_: unknown, seed: number): string | undefined =>
    work(new Computer().write('f', 'old').wait(30).restart({ fault })).losePower(seed, fault).read(path);
  return [...new Set(Array.from({ length: 60 }, after))].sort();
}

describe('after a power failure', () => {
  test.each<[string, (computer: Computer) => Computer, string[]]>([
    ['a file written in place', (c) => c.write('f', 'new'), ['', 'new', 'old']],
    ['the same, after 29 seconds and a kill', (c) => c.write('f', 'new').wait(29).restart(), ['', 'new', 'old']],
    ['the same, after 30 seconds', (c) => c.write('f', 'new').wait(30), ['new']],
    ['the same, with fsync', (c) => c.write('f', 'new').sync('f'), ['new']],
    ['the same, with O_SYNC', (c) => c.write('f', 'new', replacing | O_SYNC), ['new']],
    ['the same, with an fsync of only its folder', (c) => c.write('f', 'new').sync('.'), ['', 'new', 'old']],
    ['a log', (c) => c.write('f', '1', appending).write('f', '2', appending), ['old', 'old1', 'old12']],
    ['a renamed file', (c) => c.write('t', 'new').rename('t', 'f'), ['', 'new', 'old']],
    ['a synced and renamed file', (c) => c.write('t', 'new').sync('t').rename('t', 'f'), ['new', 'old']],
    ['the same, with an fsync of its folder', (c) => c.write('t', 'new').sync('t').rename('t', 'f').sync('.'), ['new']],
  ])('%s has exactly the contents that Linux allows', (_, work, allowed) => {
    expect(outcomes(work)).toEqual(allowed);
  });

  test('a new file needs its own fsync, and under `reorder` that of its folder too', () => {
    expect(outcomes((c) => c.write('n', 'x'), {}, 'n')).toEqual(['', 'x', undefined]);
    expect(outcomes((c) => c.write('n', 'x').sync('n'), {}, 'n')).toEqual(['x']);
    expect(outcomes((c) => c.write('n', 'x').sync('n'), { reorder: true }, 'n')).toEqual(['x', undefined]);
    expect(outcomes((c) => c.write('n', 'x').sync('n').sync('.'), { reorder: true }, 'n')).toEqual(['x']);
  });

  test('a write ends at the border of a sector, and under `tornWrites` anywhere', () => {
    const append = (c: Computer): Computer => c.write('f', 'x'.repeat(600), appending);
    expect(outcomes(append).map((text) => text!.length)).toEqual([3, 512, 603]);
    const torn = outcomes(append, { tornWrites: true });
    expect(torn.every((text) => text!.startsWith('old'))).toBe(true);
    for (const form of [/^oldx{1,500}$/u, /^oldx*\0+$/u, /^oldx*[^x\0]/u]) {
      expect(torn).toContainEqual(expect.stringMatching(form));
    }
  });

  test('`reorder` leaves holes, and `lyingSync` makes fsync void', () => {
    const appendTwice = (c: Computer): Computer => c.write('f', '1', appending).write('f', '2', appending);
    expect(outcomes(appendTwice, { reorder: true })).toEqual(['old', 'old\u00002', 'old1', 'old12']);
    expect(outcomes((c) => c.write('f', 'new').sync('f'), { lyingSync: true })).toEqual(['', 'new', 'old']);
  });

  test('an asynchronous fsync does not cover a write that it did not see', () => {
    const work = (c: Computer): Computer => {
      const { descriptors, drive, clock } = c.write('f', '1', appending).machine;
      drive.request(() => descriptors.sync(descriptors.open('f', O_RDONLY, 0)), Boolean);
      c.wait(1)
        .call(() => clock.ringDue())
        .write('f', '2', appending);
      return c.call(() => drive.take({ type: 'saved', ticket: 'sync 0', at: 0, mono: 0, dice: 1 }));
    };
    expect(outcomes(work)).toEqual(['old1', 'old12']);
  });
});

function changeAtRandom(computer: Computer): void {
  const path = (): string => ['a', 'b', 'c', 'a/a', 'a/b', 'b/a', 'a/b/c'][randomInt(7)]!;
  const changes = [
    () => computer.write(path(), 'x'.repeat(randomInt(9_000))),
    () => computer.write(path(), String(randomInt(1_000)), appending),
    () => computer.rename(path(), path()),
    () => computer.sync(path()),
    () => computer.wait(randomInt(15)),
    () => computer.call(({ names }) => names.makeFolder(path(), 0o755)),
    () => computer.call(({ names }) => names.removeFolder(path())),
    () => computer.call(({ names }) => names.unlink(path())),
    () => computer.call(({ names }) => names.link(path(), path())),
    () => computer.call(({ names }) => names.symlink(path(), path())),
    () => computer.call(({ descriptors }) => descriptors.open(path(), O_RDONLY, 0)),
  ];
  for (let count = randomInt(60); count > 0; count -= 1) changes[randomInt(changes.length)]!();
}

test('after random changes, a kill loses nothing, and a power failure only what is recent', () => {
  const computer = new Computer().write('first', '');
  for (let round = 0; round < 100; round += 1) {
    changeAtRandom(computer);
    const before = computer.picture();
    const after = randomInt(2) === 0 ? computer.restart() : computer.wait(30).losePower(round);
    expect(after.picture()).toEqual(before);
    changeAtRandom(computer);
    const left = computer.losePower(round, { tornWrites: round % 2 === 0, reorder: round % 3 === 0 }).picture();
    expect(computer.losePower(randomInt(1_000)).picture()).toEqual(left);
  }
});

test('large files keep their bytes through writes and truncations at any place, and through restarts', () => {
  const computer = new Computer().write('f', '');
  const place = (): number =>
    Math.max(0, randomInt(4) * pageBytes + [0, 0, randomInt(9) - 4, randomInt(pageBytes)][randomInt(4)]!);
  let expected = Buffer.alloc(0);
  const resized = (size: number): Buffer<ArrayBuffer> => Buffer.concat([expected], size);
  for (let round = 0; round < 150; round += 1) {
    const [offset, bytes, truncates] = [place(), Buffer.alloc(place() + 1, round + 1), randomInt(4) === 0];
    expected = resized(truncates ? offset : Math.max(expected.length, offset + bytes.length));
    if (!truncates) expected.set(bytes, offset);
    computer.wait(randomInt(20)).call(({ descriptors }) => {
      const file = descriptors.open('f', O_RDWR, 0);
      if (truncates) descriptors.truncate(file, offset);
      else descriptors.write(file, bytes, offset);
      const [start, count] = [place(), place()];
      expect(expected.subarray(start, start + count).equals(descriptors.read(file, count, start))).toBe(true);
    });
    if (randomInt(4) === 0) computer.restart();
    expect(computer.read('f') === expected.toString('latin1')).toBe(true);
  }
});

test('bit rot flips one bit of a file', () => {
  const rotten = new Computer().write('f', '\0'.repeat(100)).restart({ fault: { bitRot: 1 } });
  const bits = [...Buffer.from(rotten.losePower(1).read('f')!, 'latin1')].map((byte) => byte.toString(2)).join('');
  expect(bits.replaceAll('0', '')).toBe('1');
});

test('an upgrade renews the files of the bundle, but not those that the program has changed', () => {
  const bundleOf = (text: string, ...names: string[]): BundleFiles =>
    Object.fromEntries(names.map((name) => [`/app/data/${name}`, btoa(text)]));
  const computer = new Computer(bundleOf('1', 'kept', 'changed', 'removed', 'dropped'));
  computer.write('data/changed', '+', appending).call(({ names }) => names.unlink('data/removed'));
  computer.restart({ files: bundleOf('2', 'kept', 'changed', 'removed', 'added') });
  const read = ['kept', 'changed', 'removed', 'dropped', 'added'].map((name) => computer.read(`data/${name}`));
  expect(read).toEqual(['2', '1+', undefined, undefined, '2']);
});

test('what is saved grows as what is written, and what is kept as the files', () => {
  const computer = new Computer();
  for (let count = 0; count < 2_000; count += 1) {
    computer.write('log', 'x'.repeat(1_000), appending).write('state', 'y'.repeat(4_000)).wait(1);
  }
  expect(computer.savedBytes).toBeLessThan(3 * 2_000 * 5_000);
  expect(encodedSize(computer.disk.settledRecords())).toBeLessThan(2.5 * 2_000 * 1_000);
  expect(computer.restart().read('log')).toHaveLength(2_000_000);
});
