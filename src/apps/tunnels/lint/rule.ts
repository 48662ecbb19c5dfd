/** What a rule of `orrery lint-transport` is given, and what it finds. */
import type { ProfileName } from '../../../protocols/tunnels/htx/profiles.ts';
import type { CarrierAddress, Look, Shaping } from '../../../protocols/tunnels/tunnel/addresses.ts';
import type { KeyPath } from '../../../scenario/problems.ts';
import type { ClientHello } from '../capture/hello.ts';
import type { TunnelConfiguration } from '../configuration.ts';
import type { Traffic } from './traffic.ts';

export interface LintedRoute {
  /** Its place in the list `routes`. */
  readonly index: number;
  readonly name: string;
  readonly address: CarrierAddress;
  readonly shaping: Shaping;
  /** A server does not know what its clients claim. */
  readonly looksLike: Look | undefined;
}

export interface Subject {
  readonly configuration: TunnelConfiguration;
  readonly routes: readonly LintedRoute[];
  readonly traffic: Traffic | undefined;
  /** Hellos of the clients that the origin usually has. */
  readonly references: readonly ClientHello[];
  /** The day on which the rules are applied, as 2027-01-01. */
  readonly date: string;
}

/** The strongest first: a rule has the strongest outcome of its findings. */
export const outcomes = ['fail', 'not observable', 'pass', 'not applicable'] as const;
export type Outcome = (typeof outcomes)[number];

/** A key of the configuration, or the number of a packet. */
export type Place = KeyPath | number;

export interface Finding {
  readonly outcome: Outcome;
  readonly evidence: string;
  readonly place?: Place | undefined;
  readonly advice?: string;
}

/** The published versions of Betanet's specification. The profile with eight frame types implements 1.1. */
export type Text = '1.1' | '1.2';
/** The version of the specification that a profile is checked against. */
export const textOf = (profile: ProfileName): Text => (profile === '1.2' ? '1.2' : '1.1');

export interface Rule {
  readonly id: string;
  /** The number of the section that states the rule, in each version that has the rule. */
  readonly betanetSections: Readonly<Partial<Record<Text, string>>>;
  readonly demands: string;
  readonly check: (subject: Subject) => readonly Finding[];
}

export const pass = (evidence: string, place?: Place): Finding => ({ outcome: 'pass', evidence, place });
export const fail = (evidence: string, advice: string, place?: Place): Finding => ({
  outcome: 'fail',
  evidence,
  advice,
  place,
});
export const notObservable = (evidence: string): Finding => ({ outcome: 'not observable', evidence });
export const inapplicable = (evidence: string): Finding => ({ outcome: 'not applicable', evidence });

/** The finding whose outcome comes first in `outcomes`. */
export const strongest = (findings: readonly Finding[]): Finding | undefined =>
  findings.toSorted((a, b) => outcomes.indexOf(a.outcome) - outcomes.indexOf(b.outcome))[0];

/** The advice for a rule that no configuration meets. */
export const noRemedy = 'no setting changes this; accept it with --except';

/** The path of one of a route's keys in the configuration file. */
export const configPathOf = ({ index }: LintedRoute, key: string): KeyPath => ['routes', index, key];

/** A check that judges each route. */
export function eachRoute(check: (route: LintedRoute, subject: Subject) => Finding): Rule['check'] {
  return (subject) =>
    subject.routes.map((route) => {
      const finding = check(route, subject);
      return { ...finding, evidence: `route ${route.name}: ${finding.evidence}` };
    });
}

/** The finding for a route of which the capture, if there is one, lacks `what`. */
export const missingFromCapture = ({ traffic }: Subject, what: string): Finding =>
  notObservable(traffic === undefined ? 'needs a capture' : `the capture has no ${what}`);
