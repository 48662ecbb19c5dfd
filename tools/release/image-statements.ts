/** What is said about the image of a release: its SBOM and its provenance. */
import { statementType, type Manifest } from '../../src/platform/release/manifest.ts';
import { sbomFile } from './image-folder.ts';
import { uuidOf } from './sbom.ts';

/** What the image holds besides the release. */
export interface SystemSoftware {
  readonly debian: readonly { readonly name: string; readonly version: string; readonly architecture: string }[];
  readonly node: string;
  readonly npm: string;
}

/** How an image was built. Digests are SHA-256 in hexadecimal. */
export interface ImageBuild {
  readonly release: Manifest;
  readonly imageDigest: string;
  readonly sbomDigest: string;
  readonly base: { readonly name: string; readonly digest: string };
  readonly dockerfile: string;
  readonly buildahVersion: string;
  /** The variables of the build, of which only GitHub's names of the workflow and the run are kept. */
  readonly environment: Readonly<Record<string, string | undefined>>;
}

/** The fields of a release's SBOM that the image's SBOM extends. */
export interface ReleaseSbom {
  readonly metadata: { readonly component: { readonly 'bom-ref': string; readonly version: string } };
  readonly components: readonly object[];
  readonly dependencies: readonly object[];
}

/** The release's SBOM, with the image as its subject, and with Debian's packages, Node and npm as further components. */
export function describeContents(
  sbom: ReleaseSbom,
  { debian, node, npm }: SystemSoftware,
  imageDigest: string,
): object {
  const system = [
    ...debian.map(({ name, version, architecture }) => {
      const purl = `pkg:deb/debian/${encodeURIComponent(name)}@${encodeURIComponent(version)}?arch=${architecture}`;
      return { type: 'library', name, version, purl };
    }),
    { type: 'platform', name: 'node', version: node, purl: `pkg:generic/node@${node}` },
    { type: 'application', name: 'npm', version: npm, purl: `pkg:npm/npm@${npm}` },
  ].map((component) => ({ 'bom-ref': component.purl, ...component }));
  const orrery = sbom.metadata.component;
  const purl = `pkg:oci/orrery@sha256%3A${imageDigest}`;
  return {
    ...sbom,
    serialNumber: `urn:uuid:${uuidOf(purl)}`,
    metadata: { component: { 'bom-ref': purl, type: 'container', name: 'orrery', version: orrery.version, purl } },
    components: [orrery, ...sbom.components, ...system],
    dependencies: [{ ref: purl, dependsOn: [orrery, ...system].map((one) => one['bom-ref']) }, ...sbom.dependencies],
  };
}

function describeRun(environment: ImageBuild['environment']): { builder: { id: string }; metadata?: object } {
  const { GITHUB_SERVER_URL: server, GITHUB_WORKFLOW_REF: workflow } = environment;
  if (server === undefined || workflow === undefined) return { builder: { id: 'urn:orrery:builder:local' } };
  const { GITHUB_REPOSITORY: repository, GITHUB_RUN_ID: run, GITHUB_RUN_ATTEMPT: attempt } = environment;
  const invocationId = `${server}/${repository}/actions/runs/${run}/attempts/${attempt}`;
  return { builder: { id: `${server}/${workflow}` }, metadata: { invocationId } };
}

/** The provenance of the image, as SLSA 1 defines it. The commit is the first of the resolved dependencies. */
export function describeBuild(build: ImageBuild): object {
  const { release, base } = build;
  const { builder, metadata } = describeRun(build.environment);
  return {
    _type: statementType,
    subject: [{ name: 'orrery', digest: { sha256: build.imageDigest } }],
    predicateType: 'https://slsa.dev/provenance/v1',
    predicate: {
      buildDefinition: {
        buildType: 'urn:orrery:image:1',
        externalParameters: { version: release.predicate.version, dockerfile: build.dockerfile },
        resolvedDependencies: [
          { name: 'source', digest: { gitCommit: release.predicate.commit } },
          { name: base.name, digest: { sha256: base.digest } },
          ...release.subject,
        ],
      },
      runDetails: {
        builder: { ...builder, version: { buildah: build.buildahVersion } },
        metadata,
        byproducts: [{ name: sbomFile, digest: { sha256: build.sbomDigest } }],
      },
    },
  };
}
