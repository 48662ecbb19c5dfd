/**
 * The container image of a deployment, as a Dockerfile: the working folder with its scenarios and roles, and
 * Orrery as it is installed there.
 *
 * Coordinator and workers of a hunt, and the nodes of a live network, must have the same code and the same
 * files, so all of them run one image. This file does not build it.
 */
import { shellWord } from '../kernel/plain-words.ts';

/** The working folder in the image. */
export const imageFolder = '/srv/orrery';

/** The folder for the data of a live node. */
export const dataFolder = '/data';

export interface ImageFiles {
  readonly dockerfile: string;
  readonly ignored: string;
}

/**
 * The path of the program from the working folder, which is Orrery's own repository (`isCheckout`) or that of
 * a project that has it as a dependency.
 */
export const entryOf = (isCheckout: boolean): string => (isCheckout ? 'bin/orrery.mjs' : 'node_modules/orrery/bin/orrery.mjs');

export function imageFiles(isCheckout: boolean): ImageFiles {
  const dockerfile = `# Built in the folder that has package.json and package-lock.json, so that every pod has the same code.
FROM docker.io/library/node:24-bookworm-slim
WORKDIR ${imageFolder}
ENV NODE_ENV=production
COPY . .
RUN npm ci --omit=dev --workspaces=false --no-audit --no-fund
# A new volume copies these permissions, and a live node may run as any user.
RUN install -d -m 1777 ${dataFolder}
# The user "node" of that image.
USER 1000:1000
ENTRYPOINT ["node", "${entryOf(isCheckout)}"]
`;
  const results = ['runs', 'studies', 'hunts', 'nodes', '**/*.sqlite', '**/*.sqlite-*'];
  const secrets = ['**/.env', '**/*.pem', '**/*.token', '**/*.wallet'];
  const ignored = ['.git', 'node_modules', ...results, ...secrets, ''].join('\n');
  return { dockerfile, ignored };
}

export interface ImageUse {
  readonly image: string;
  /** The folder of the deployment, as the user named it. */
  readonly folder: string;
  /** Whether the scenarios read data files, which the image does not contain. */
  readonly needsData: boolean;
}

/** Instructions for building the image, for README.txt. */
export function imageWords({ image, folder, needsData }: ImageUse, isPushed: boolean): string[] {
  const where = isPushed ? ', and push it where the cluster can pull it from' : '';
  const push = isPushed ? ` && docker push ${image}` : '';
  const data = [
    '',
    'The scenarios read data files. Put them into the image and set ORRERY_DATA in the Dockerfile, e.g.',
    `  ENV ORRERY_DATA=${imageFolder}/data`,
  ];
  return [
    `Build the image in the folder with package.json${where}:`,
    `  docker build -f ${shellWord(folder)}/Dockerfile -t ${image} .${push}`,
    ...(needsData ? data : []),
  ];
}
