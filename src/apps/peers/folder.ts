/**
 * The files that a peer adds to the folder of a live node. Both have mode 0600.
 *
 *     settings.json  the proxy, the seeds, and where the peer listens, so that its invitations stay valid
 *     control.json   the port and token of the HTTP API, while the peer runs
 */
import { lstatSync, rmSync } from 'node:fs';
import { homedir } from 'node:os';
import { dirname, join, resolve } from 'node:path';
import { readSecret } from '../../live/service/configuration/secret-file.ts';
import { memberFoldersIn } from '../../live/service/machine/member-places.ts';
import { FolderRefused, orRefuse } from '../../platform/refused.ts';
import { replaceThrough, syncFolder, writing } from '../../platform/whole-file.ts';
import { parseSeed } from './discovery/seed-address.ts';
import type { Json } from './routes.ts';

export type Listen = { readonly host: string; readonly port: number };
export type Settings = {
  readonly proxy: string | null;
  readonly listen: Listen;
  readonly discovery?: DiscoverySettings | undefined;
};
export type DiscoverySettings = {
  /** The seeds of `--discover`. */
  readonly named: readonly string[];
  /** By named seed, the further seeds that it has listed. */
  readonly learned: Readonly<Record<string, readonly string[]>>;
  /** Null unless this peer is a seed. */
  readonly listen: Listen | null;
};
export type Control = { readonly port: number; readonly token: string };

const version = 1;

export const settingsFile = (folder: string): string => join(folder, 'settings.json');
const controlFile = (folder: string): string => join(folder, 'control.json');
const isPort = (port: unknown): port is number =>
  Number.isInteger(port) && (port as number) >= 0 && (port as number) <= 65_535;

/** The folder of a machine stands for that of its peer. Throws `FolderRefused` if it has several. */
export function peerFolder(
  given: string | undefined,
  environment: Readonly<Record<string, string | undefined>>,
): string {
  const { ORRERY_PEER: named, XDG_DATA_HOME: data } = environment;
  const folder = resolve(given || named || join(data || join(homedir(), '.local', 'share'), 'orrery', 'peer'));

  const [member = folder, ...others] = memberFoldersIn(folder, ['peer']);
  if (others.length === 0) return member;
  throw new FolderRefused(`${folder} has several peers: name the folder of one, such as ${member}`, folder);
}

/** Damaged settings are refused and never replaced by defaults, because the node would then dial without its proxy. */
export function readSettings(folder: string): Settings | undefined {
  const isListen = ({ host, port }: Json): boolean => typeof host === 'string' && host !== '' && isPort(port);
  const areSeeds = (texts: unknown): boolean => Array.isArray(texts) && texts.every(parseSeed);
  const isRecord = (value: unknown): value is object =>
    typeof value === 'object' && value !== null && !Array.isArray(value);
  const isDiscovery = ({ named, learned, listen }: Json): boolean =>
    isRecord(learned) &&
    [named, ...Object.values(learned)].every(areSeeds) &&
    (listen === null || isListen(Object(listen)));
  const isValid = ({ proxy, listen, discovery }: Json): boolean =>
    (proxy === null || typeof proxy === 'string') &&
    isListen(Object(listen)) &&
    (discovery === undefined || isDiscovery(Object(discovery)));
  return read<Settings>(settingsFile(folder), isValid, 'remove it, and start with --proxy if you use one');
}

export function readControl(folder: string): Control | undefined {
  const isValid = ({ port, token }: Json): boolean =>
    isPort(port) && typeof token === 'string' && /^[\da-f]{64}$/u.test(token);
  return read<Control>(controlFile(folder), isValid, 'restart the peer');
}

export const writeSettings = (folder: string, settings: Settings): void => write(settingsFile(folder), settings);
export const writeControl = (folder: string, control: Control): void => write(controlFile(folder), control);
export const removeControl = (folder: string): void =>
  orRefuse('write to', folder, () => rmSync(controlFile(folder), { force: true }));

/** Gives a function that saves some settings together with the others. A change that cannot be written is forgotten. */
export function createSettingsWriter(folder: string, first: Settings): (changed: Partial<Settings>) => void {
  let settings = first;
  return (changed) => {
    const next = { ...settings, ...changed };
    writeSettings(folder, next);
    settings = next;
  };
}

function read<Content>(file: string, isValid: (content: Json) => boolean, advice: string): Content | undefined {
  if (orRefuse('read', file, () => lstatSync(file, { throwIfNoEntry: false })) === undefined) return undefined;
  const secret = readSecret(file);
  if (secret.kind === 'refused') throw new FolderRefused(`${file} ${secret.problem.message}`, file);
  let content: Json;
  try {
    content = { ...JSON.parse(secret.text) } as Json;
  } catch {
    throw new FolderRefused(`${file} is not JSON in UTF-8: ${advice}`, file); // The parser's message would quote the file.
  }
  if (Number(content['version']) > version) {
    throw new FolderRefused(`${file} was written by a later version: upgrade Orrery`, file);
  }
  if (content['version'] !== version || !isValid(content)) {
    throw new FolderRefused(`${file} is damaged: ${advice}`, file);
  }
  return content as Content;
}

/** After a crash, the file has either its old or its new content. */
function write(file: string, content: Json): void {
  const text = `${JSON.stringify({ version, ...content }, null, 2)}\n`;
  orRefuse('write', file, () => {
    replaceThrough(`${file}.unfinished`, file, writing(text, { mode: 0o600, flush: true }));
    syncFolder(dirname(file));
  });
}
