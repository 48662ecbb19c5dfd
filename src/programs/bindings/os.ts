/** `node:os` and `node:tty`: every node is the same Linux machine, apart from its name and address. */
import { loopbackAddress } from '../machine/addresses.ts';
import { ignore, owned } from '../runtime/binding.ts';
import type { Makers, Runtime } from '../runtime/runtime.ts';

const mebibyte = 2 ** 20;

/** Figures of memory never change, because the garbage collector must not show. */
export const hardware = {
  processors: 2,
  memoryBytes: 8_192 * mebibyte,
  freeBytes: 6_144 * mebibyte,
  residentBytes: 64 * mebibyte,
  heapLimitBytes: 4_096 * mebibyte,
  heapBytes: 32 * mebibyte,
  usedHeapBytes: 16 * mebibyte,
} as const;

function interfacesOf({ machine: { hosts } }: Runtime): unknown[] {
  const address = hosts.addressOf(hosts.self);
  const mac = [2, 0, ...address.split('.').map(Number)].map((byte) => byte.toString(16).padStart(2, '0')).join(':');
  return [
    ['lo', loopbackAddress, '255.0.0.0', 'IPv4', '00:00:00:00:00:00', true, -1],
    ['eth0', address, '255.0.0.0', 'IPv4', mac, false, -1],
  ].flat();
}

function os(runtime: Runtime): object {
  const { machine, process } = runtime;
  const { clock } = machine;
  const home = (): string => process.env['HOME'] ?? '/root';
  const processor = (): unknown[] => ['Simulated processor', 2_000, 0, 0, 0, Math.floor(clock.monoUs / 1_000), 0];
  let priority = 0;
  return owned(runtime, {
    getHostname: () => machine.identity.self,
    getOSInformation: () => ['Linux', '#1 SMP', '6.1.0', 'x86_64'],
    getInterfaceAddresses: () => interfacesOf(runtime),
    getCPUs: () => Array.from({ length: hardware.processors }, processor).flat(),
    getAvailableParallelism: () => hardware.processors,
    getTotalMem: () => hardware.memoryBytes,
    getFreeMem: () => hardware.freeBytes,
    getUptime: () => clock.readMonoUs() / 1e6,
    getLoadAvg: ignore,
    getHomeDirectory: home,
    getUserInfo: () => ({ uid: 0, gid: 0, username: 'root', homedir: home(), shell: '/bin/sh' }),
    getPriority: () => priority,
    setPriority(_: number, given: number): number {
      priority = given;
      return 0;
    },
  });
}

export const osBindings: Makers = {
  credentials: ({ process: { env } }) => ({
    safeGetenv: (name: string) => env[name],
    getTempDir: () => (env['TMPDIR'] || env['TMP'] || env['TEMP'])?.replace(/(?<=.)\/$/u, ''),
  }),
  os,
  tty_wrap: () => ({ isTTY: () => false }),
};
