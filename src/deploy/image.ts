/**
 * The container image of a deployment, as a Dockerfile: Orrery as it is installed in the working folder, and
 * a list of that folder's files. Nothing else is copied, because the folder also holds keys, vaults and data.
 *
 * Coordinator and workers of a hunt, and the nodes of a live network, must have the same code and the same
 * files, so all of them run one image. This file does not build it.
 */
import { posix } from 'node:path';
import { posixShellWord } from '../kernel/text/plain-words.ts';
import { shellWord } from '../platform/user-shell.ts';

/** The image that Orrery's images are built on. */
export const baseImage = 'docker.io/library/node:26-bookworm-slim';

/** The image from which a trainer's Python is copied, because Debian's is too old. It has the same Debian. */
export const pythonImage = 'docker.io/library/python:3.15-slim-bookworm';

/** Debian's packages that the standard library of that Python needs, and that the base image lacks. */
export const pythonLibraries = [
  'libexpat1',
  'libffi8',
  'libncursesw6',
  'libreadline8',
  'libsqlite3-0',
  'libssl3',
  'netbase',
];

/** The working folder in the image. */
export const imageFolder = '/srv/orrery';

/** The folder for the data of a live node. */
export const dataFolder = '/data';

/** The folder for the models that a live node or its trainer downloads. */
export const cacheFolder = '/cache';

export interface ImageFiles {
  readonly dockerfile: string;
  readonly ignored: string;
}

/**
 * The path of the program from the working folder, which is Orrery's own repository (`isCheckout`) or that of
 * a project that has it as a dependency.
 */
export const entryOf = (isCheckout: boolean): string =>
  isCheckout ? 'bin/orrery.mjs' : 'node_modules/orrery/bin/orrery.mjs';

/** A data folder of the image. Compose mounts each node's data files into it. */
export const imageDataFolder = '/srv/data';

/** A file that the deployment's folder brings into the image. */
export interface BroughtFile {
  /** Its path from the deployment's folder. */
  readonly name: string;
  /** Its absolute path in the image. */
  readonly target: string;
}

/** All that an image holds. Paths are from the working folder, with slashes; that of a folder ends with one. */
export interface ImageContents {
  /** What `npm ci` reads besides package.json and its lock file. */
  readonly packages: readonly string[];
  readonly files: readonly string[];
  readonly brought: readonly BroughtFile[];
  /** The deployment's folder; undefined if it is outside of the working folder. */
  readonly deployment: string | undefined;
  readonly dataFolders: readonly string[];
  readonly debianPackages: readonly string[];
  /** The arguments of `pip install`, for a trainer in Python. */
  readonly pip?: readonly string[];
  /** Whether the project has an .npmrc. It may hold a token, so the build only mounts it. */
  readonly hasNpmrc: boolean;
  /** Whether Orrery is among the project's devDependencies. */
  readonly needsDev?: boolean;
}

/** An image with nothing but the installed packages. */
export const onlyOrrery: ImageContents = {
  packages: [],
  files: [],
  brought: [],
  deployment: undefined,
  dataFolders: [],
  debianPackages: [],
  hasNpmrc: false,
};

/** What Orrery's own repository needs to install, and to run. */
const checkoutPackages = [
  'build.mjs',
  'bin/bundled-node.mjs',
  'tools/api-reference/package.json',
  'tools/bundled/package.json',
];
const checkoutFiles = [
  'bin/',
  'src/',
  'scenarios/models/tiny/',
  'assets/operator/',
  'reports/charts/',
  'schemas/',
  'sdk/python/orrery_trainer/',
];

/** These stay out even of a folder that is listed. */
const secrets = [
  '.git',
  'node_modules',
  '.env',
  '.env.*',
  '.npmrc',
  '*.pem',
  '*.pem.*',
  '*.key',
  '*.invitation',
  '*.token',
  '*.token.*',
  '*.wallet',
  '*.wallet.*',
  'vault',
  'vault.new',
  'records.sqlite*',
  '*.journal',
  'prepared.cbor*',
  '*.share',
  '*.share.[0-9a-f]*',
  'addresses.txt*',
  'control.json',
  '*-[0-9]*.cbor',
  'vault.with-*',
];

/** Docker matches sources and ignored paths as patterns. */
const literalPattern = (path: string): string => path.replaceAll(/[[*?]/gu, '[$&]');

/** Docker also expands variables and removes quotes in the words of COPY and ENV. */
const literalWord = (word: string): string => word.replaceAll(/[\\$'"]/gu, '\\$&');

const copyLine = (sources: readonly string[], target: string, flags: string = ''): string =>
  `COPY ${flags}${JSON.stringify([...sources.map(literalPattern), target].map(literalWord))}`;

/** One line for each folder, because the number of layers is limited. */
function copyLines(paths: readonly string[]): string[] {
  const byFolder = Map.groupBy(new Set(paths), (path) => path.slice(0, path.lastIndexOf('/') + 1));
  return [...byFolder].map(([folder, sources]) => copyLine(sources, `./${folder}`));
}

function installLines({ debianPackages }: ImageContents): string[] {
  if (debianPackages.length === 0) return [];
  const install = `apt-get install --yes --no-install-recommends ${debianPackages.join(' ')}`;
  return [
    `RUN apt-get update && ${install} && rm -r /var/lib/apt/lists/*`,
    'ENV NODE_EXTRA_CA_CERTS=/etc/ssl/certs/ca-certificates.crt',
  ];
}

function pythonLines({ pip }: ImageContents): string[] {
  if (pip === undefined) return [];
  return [
    `COPY --from=${pythonImage} /usr/local/ /usr/local/`,
    'ENV PATH=/srv/python/bin:$PATH',
    `RUN ldconfig && python3 -m venv /srv/python && /srv/python/bin/pip install --no-cache-dir ${pip.map(posixShellWord).join(' ')}`,
  ];
}

export function imageFiles(isCheckout: boolean, contents: ImageContents = onlyOrrery): ImageFiles {
  const { brought, deployment, dataFolders, hasNpmrc, needsDev = false } = contents;
  const packages = ['package.json', 'package-lock.json', ...contents.packages, ...(isCheckout ? checkoutPackages : [])];
  const files = [...(isCheckout ? checkoutFiles : []), ...contents.files];
  const sourceOf = ({ name }: BroughtFile): string => posix.join(deployment ?? '', name);
  const from = deployment === undefined ? '--from=deployment ' : '';
  const mount = hasNpmrc ? `--mount=type=secret,id=npmrc,target=${imageFolder}/.npmrc ` : '';
  // A checkout runs from its sources, so it installs the libraries that a package has bundled.
  const workspaces = isCheckout ? '--workspace=tools/bundled --include-workspace-root' : '--workspaces=false';
  const searched = [imageDataFolder, ...dataFolders.map((folder) => posix.resolve(imageFolder, folder))];
  const lines = [
    '# Built in the folder that has package.json and package-lock.json, so that every pod has the same code.',
    '# Only the files named here enter the image. orrery deploy --include PATH adds more.',
    `FROM ${baseImage}`,
    ...installLines(contents),
    `WORKDIR ${imageFolder}`,
    'ENV NODE_ENV=production',
    `ENV ORRERY_DATA=${literalWord([...new Set(searched)].join(':')).replaceAll(' ', '\\ ')}`,
    ...brought.map((file) => copyLine([sourceOf(file)], file.target, from)),
    ...copyLines(packages),
    `RUN ${mount}npm ci --${needsDev ? 'include' : 'omit'}=dev ${workspaces} --no-audit --no-fund`,
    ...pythonLines(contents),
    ...copyLines(files),
    "# COPY keeps a file's permissions and makes root its owner, so nodes could not read a file that is private to you.",
    String.raw`RUN find /srv -name node_modules -prune -o \( ! -perm -o=r -o -perm -u=x ! -perm -o=x \) -exec chmod a+rX {} +`,
    '# A new volume copies these permissions, and a live node may run as any user.',
    `RUN install -d -m 1777 ${dataFolder} ${cacheFolder}`,
    '# The user "node" of that image.',
    'USER 1000:1000',
    `ENTRYPOINT ["node", "${entryOf(isCheckout)}"]`,
  ];
  const allowed = [...new Set([...packages, ...files, ...brought.map(sourceOf)])];
  const allow = (path: string): string => `!${literalPattern(path).replace(/\/$/u, '')}`;
  // The last line that matches decides, so a file that is listed by itself is never taken for a secret.
  const ignored = [
    '*',
    ...allowed.filter((path) => path.endsWith('/')).map(allow),
    ...secrets.map((pattern) => `**/${pattern}`),
    ...allowed.filter((path) => !path.endsWith('/')).map(allow),
  ];
  return { dockerfile: `${lines.join('\n')}\n`, ignored: `${ignored.join('\n')}\n` };
}

export interface ImageUse {
  readonly image: string;
  /** The folder of the deployment, as the user named it. */
  readonly folder: string;
  /** Whether the scenarios read data files that the image does not contain. */
  readonly needsData: boolean;
  readonly contents?: ImageContents;
}

/** Instructions for building the image, for README.txt. */
export function imageWords({ image, folder, needsData, contents = onlyOrrery }: ImageUse, isPushed: boolean): string[] {
  const where = isPushed ? ', and push it where the cluster can pull it from' : '';
  const push = isPushed ? ` && docker push ${image}` : '';
  const bringsFromOutside = contents.brought.length > 0 && contents.deployment === undefined;
  const context = bringsFromOutside ? ` --build-context deployment=${shellWord(folder)}` : '';
  const secret = contents.hasNpmrc ? ' --secret id=npmrc,src=.npmrc' : '';
  const data = ['', 'The image lacks data files. Put them into the project, and deploy with --include FOLDER.'];
  return [
    `Build the image in the folder with package.json${where}:`,
    `  docker build -f ${shellWord(`${folder}/Dockerfile`)}${context}${secret} -t ${image} .${push}`,
    'It holds only what the Dockerfile lists. Repeat orrery deploy when your code or packages change.',
    ...(needsData ? data : []),
  ];
}
