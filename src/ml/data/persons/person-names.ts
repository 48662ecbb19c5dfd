/** Says what the name of a column tells about persons. person-column.ts decides with that, and with the cells. */

/** What a column holds, if it is about persons at all. */
export type Holding =
  /** An id or a whole name that says whose it is: `patient_id`, `MRN`, `full_name`. */
  | 'person id'
  /** A word for a person that is seldom anything else: `patient`, `respondent`. */
  | 'person'
  /** A word for a person that is also a property, a count or a topic: `student`, `subject`. */
  | 'role'
  /** An id that does not say what it numbers: `id`, `nr`. */
  | 'id'
  | 'email'
  | 'phone'
  /** A name that does not say what it names. */
  | 'name'
  | 'last name'
  /** It identifies somebody, but cannot tell whose a row is: `first_name`, `doctor_id`. */
  | 'detail';

const wordSet = (words: string): ReadonlySet<string> => new Set(words.split(/\s+/u));

/** All words are in lower case and without accents. */
const personWords = wordSet(`patient pat pt person pers participant respondent resp individual indiv subj proband
  patientin teilnehmer befragter versuchsperson vp paciente participante encuestado persona personne individu repondant
  paziente`);
const roleWords = wordSet(`subject user customer cust client member student pupil employee emp worker child kid infant
  baby woman donor volunteer resident applicant borrower beneficiary bene enrollee insured policyholder player athlete
  speaker kunde nutzer benutzer mitglied schuler mitarbeiter versicherte sujet utilisateur eleve etudiant employe membre
  adherent sujeto cliente usuario alumno estudiante empleado socio`);
/** Persons who appear in the rows of others. */
const bystanderWords = wordSet(`doctor physician surgeon clinician nurse therapist teacher interviewer mother father
  parent spouse guardian arzt medecin medico`);

const idWords = wordSet(`id uid uuid guid identifier identifiant identificador no nr nbr num number nummer numero key
  code codigo kennung ref hash pseudonym`);
const nameWords = wordSet('name nom nombre nome naam initials');
/** These words add nothing to `patient_id`, as in `unique_patient_id` and `numéro du patient`. */
const fillerWords = wordSet(`unique anon anonymous anonymised anonymized hashed masked study trial external internal
  local global full the of de del du des la le s`);

/** Whole names, without their spaces and without a word for the person or for an id. */
const wholeNames: readonly (readonly [RegExp, Holding])[] = [
  [
    /^(?:mrn|pid|ptid|u?subjid|seqn|eid|ssn|nhs|nino|bsn|cpr|dni|nif|cpf|nir|ipp|nhc|kvnr|empi|pseudonym)$/u,
    'person id',
  ],
  [/^(?:medicalrecord|socialsecurity|nationalinsurance|passport|(?:sozial)?versicherungs)$/u, 'person id'],
  [/^(?:fullname|nomcomplet|nombrecompleto|vollstandigername|nomprenom|nombreyapellidos?|login)$/u, 'person id'],
  [/^(?:e?mail(?:addr|address|adresse)?|adressee?mail|courriel|correo(?:electronico)?)$/u, 'email'],
  [/^(?:(?:home|work|cell|mobile|contact)?(?:tele)?phone|mobile|tel|telefono?|handy|movil|celular)$/u, 'phone'],
  [/^(?:(?:last|family|sur|l|nach|familien)name|nomfamille|apellidos?|cognome|achternaam)$/u, 'last name'],
  [/^(?:(?:first|given|middle|maiden|nick|fore|f|vor)name|prenom|voornaam)$/u, 'detail'],
  [/^(?:(?:home|street|postal|mailing|ip)address|iban|(?:credit)?cardnumber)$/u, 'detail'],
];

const anyOf = (...sets: readonly ReadonlySet<string>[]): string => sets.flatMap((set) => [...set]).join('|');
const whoForm = `(?:${anyOf(personWords, roleWords, bystanderWords)})`;
const whatForm = `(?:${anyOf(idWords, nameWords)})`;
/** Compounds such as `patientid`, `Patientennummer` and `idpaciente`. */
const compounds = [
  new RegExp(`^(${whoForm})(?:en|n|s)?(${whatForm})$`, 'u'),
  new RegExp(`^(id|nr|num)(${whoForm})$`, 'u'),
  /^(telefon|handy|(?:sozial)?versicherungs)(nr|nummer)$/u,
];

function splitCompound(word: string): string[] {
  const parts = compounds.map((form) => form.exec(word)).find((match) => match !== null);
  return parts?.slice(1) ?? [word];
}

function wordsOfColumn(column: string): string[] {
  const spaced = column
    .replaceAll(/#|\bn[°º]/giu, ' nr ')
    .normalize('NFKD')
    .replaceAll(/\p{M}/gu, '')
    .replaceAll(/(?<=[a-z])(?=[A-Z])|(?<=[A-Z])(?=[A-Z][a-z]{2})/gu, ' ');
  return (spaced.toLowerCase().match(/\p{L}+/gu) ?? []).flatMap(splitCompound);
}

const isWho = (word: string): boolean => personWords.has(word) || roleWords.has(word) || bystanderWords.has(word);

/** The singular of a word for persons, as German writes it in `Patienten-ID`. Other words stay as they are. */
function singularOf(word: string): string {
  return [word.replace(/[ns]$/u, ''), word.replace(/en$/u, '')].find(isWho) ?? word;
}

/** What a column of this name holds. It is undefined for a name that says nothing about who a person is. */
export function holdingOf(column: string): Holding | undefined {
  const written = wordsOfColumn(column);
  // "Number of patients" is a count, while "Patienten-Nr" and "patients_id" are ids.
  const mayBePlural =
    written.includes('id') || !/(?<!')s$/u.test(written.find((word) => isWho(singularOf(word))) ?? '');
  const words = (mayBePlural ? written.map(singularOf) : written).filter((word) => !fillerWords.has(word));
  const who = words.filter(isWho);
  const isBystander = who.some((word) => bystanderWords.has(word));
  const rest = words.filter((word) => !isWho(word));

  const spellings = [written, rest, rest.filter((word) => !idWords.has(word))].map((some) => some.join(''));
  const whole = wholeNames.find(([form]) => spellings.some((spelling) => form.test(spelling)))?.[1];
  if (whole !== undefined) return isBystander ? 'detail' : whole;

  if (!rest.every((word) => idWords.has(word) || nameWords.has(word))) return undefined;
  if (who.length > 0 && rest.length > 0) return isBystander ? 'detail' : 'person id';
  if (who.length > 0) {
    if (isBystander || words.length > 1) return undefined;
    return personWords.has(who[0]!) ? 'person' : 'role';
  }
  if (rest.length === 1 && nameWords.has(rest[0]!)) return 'name';
  return /^(?:id|uid|uuid|guid|identifier|identifiant|nr|id(?:no|nr|num|number|code))$/u.test(rest.join(''))
    ? 'id'
    : undefined;
}
