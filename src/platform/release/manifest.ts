/**
 * The manifest of a release: an in-toto Statement (in-toto Attestation Framework, v1), with an OpenSSH signature beside
 * it.
 */
import * as Schema from 'effect/Schema';

export const manifestFile = 'manifest.json';
export const signatureFile = `${manifestFile}.sig`;
/** Keeps a signature that the same key made for another purpose from passing as that of a release. */
export const signatureNamespace = 'orrery-release';
export const statementType = 'https://in-toto.io/Statement/v1';
export const predicateType = 'urn:orrery:release:1';

const Sha256 = Schema.Struct({ sha256: Schema.String.check(Schema.isPattern(/^[0-9a-f]{64}$/u)) });
const Files = Schema.Array(Schema.Struct({ name: Schema.String, digest: Sha256 })).check(Schema.isMinLength(1));

export const ManifestSchema = Schema.Struct({
  _type: Schema.Literal(statementType),
  /** The files of the release folder. */
  subject: Files,
  predicateType: Schema.Literal(predicateType),
  predicate: Schema.Struct({
    version: Schema.String,
    commit: Schema.String,
    /** The tarball without its compression, which alone depends on the zlib that packed it. */
    tar: Sha256,
    /** The packages that the release's lock file installs, as `name@version`. */
    dependencies: Schema.Array(Schema.String),
    /** The files in the tarball. */
    files: Files,
  }),
});

export type Manifest = typeof ManifestSchema.Type;
export type ListedFile = Manifest['subject'][number];
