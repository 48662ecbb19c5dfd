/** The files that systems keep in the folders of live nodes. */
import { lastDefaultsName, nodeFileNames, backupTimeName } from '../../node/storage/node-folder.ts';
import { liveServices, type NodeFiles } from '../live-services.ts';

const declared = liveServices.flatMap(({ nodeFiles }) => nodeFiles ?? []);

/** The files that all systems together declare for a node's folder. */
export const systemFiles: Required<NodeFiles> = {
  ofNetwork: declared.flatMap((files) => files.ofNetwork),
  ofMember: declared.flatMap((files) => files.ofMember),
  kept: declared.flatMap((files) => files.kept),
  signed: declared.flatMap((files) => files.signed ?? []),
  backedUp: declared.flatMap((files) => files.backedUp),
  ownPathsUnder: (name, list) => declared.map((files) => files.ownPathsUnder(name, list)).find(Boolean),
};

const withDrafts = (name: string): string => (name.includes('.') ? `${name}*` : name);

/** All that a deployed node stores in its folder, as patterns of a .gitignore. */
export const allFileNames: readonly string[] = [
  ...nodeFileNames,
  ...[...systemFiles.ofNetwork, ...systemFiles.ofMember, ...systemFiles.kept].map(withDrafts),
];

/** The files that a backup holds besides key, records and vault. */
export const backedUpFiles: readonly string[] = [
  'roster.json',
  lastDefaultsName,
  backupTimeName,
  ...systemFiles.backedUp,
];
