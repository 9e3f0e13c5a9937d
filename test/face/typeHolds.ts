import ts from 'typescript';

/** Returns the text of the type that a name stands for; undefined if that is not known. */
export type Definitions = (name: string) => string | undefined;

export interface TypeRules {
  readonly released: Definitions;
  readonly today: Definitions;
  /**
   * Whether an object may gain a required member, an enumeration a value, a function an optional parameter, and a parameter
   * another type. Releases up to 0.6.0 did that.
   */
  readonly mayGrow: boolean;
}

/**
 * Whether a program that was written for one type works with another. These may differ: the names of parameters, the order of a union,
 * and new optional members. A type may also be named on one side, and written out on the other.
 */
export function typeHolds(released: string, today: string, rules: TypeRules): boolean {
  return new TypeComparison(rules).typeHolds(parse(released), parse(today));
}

class TypeComparison {
  constructor(private readonly rules: TypeRules) {}

  typeHolds(released: ts.TypeNode | undefined, today: ts.TypeNode | undefined): boolean {
    if (released?.getText() === today?.getText()) return true;
    const before = casesOf(released, this.rules.released);
    const mayAdd = this.rules.mayGrow && before.some(isText);
    return (
      this.keepsCases(released, today) &&
      casesOf(today, this.rules.today).every(
        (type) => (mayAdd && isText(type)) || before.some((part) => this.caseHolds(part, type)),
      )
    );
  }

  private keepsCases(released: ts.TypeNode | undefined, today: ts.TypeNode | undefined): boolean {
    const now = casesOf(today, this.rules.today);
    return casesOf(released, this.rules.released).every((part) =>
      now.some((type) => this.caseHolds(part, type)),
    );
  }

  private caseHolds(released: ts.Node, today: ts.Node): boolean {
    if (ts.isFunctionLike(released) && ts.isFunctionLike(today)) return this.functionHolds(released, today);
    if (ts.isTypeLiteralNode(released) || ts.isTypeLiteralNode(today))
      return this.objectHolds(writtenOut(released, this.rules.released), writtenOut(today, this.rules.today));
    const [parts, others] = [released.getChildren(), today.getChildren()];
    if (parts.length === 0) return released.getText() === today.getText();
    return (
      released.kind === today.kind &&
      parts.length === others.length &&
      parts.every((part, at) => {
        const other = others[at] ?? part;
        return ts.isTypeNode(part) && ts.isTypeNode(other)
          ? this.typeHolds(part, other)
          : this.caseHolds(part, other);
      })
    );
  }

  private functionHolds(released: ts.SignatureDeclaration, today: ts.SignatureDeclaration): boolean {
    const parametersHold = this.rules.mayGrow
      ? this.acceptsAsMuch(released, today)
      : this.hasSameParameters(released, today);
    return parametersHold && this.typeHolds(released.type, today.type);
  }

  /** A program that overrides a method, passes it on, or derives a type from it depends on its exact parameters. */
  private hasSameParameters(released: ts.SignatureDeclaration, today: ts.SignatureDeclaration): boolean {
    return (
      formOf(released) === formOf(today) &&
      released.parameters.every(({ type }, at) => this.typeHolds(type, today.parameters[at]?.type))
    );
  }

  private acceptsAsMuch(released: ts.SignatureDeclaration, today: ts.SignatureDeclaration): boolean {
    const parameters = today.parameters.map((parameter, at) => {
      const before = released.parameters[at];
      if (before === undefined) return mayBeLeftOut(parameter);
      return (
        (mayBeLeftOut(parameter) || !mayBeLeftOut(before)) && this.keepsCases(before.type, parameter.type)
      );
    });
    return released.parameters.length <= today.parameters.length && parameters.every(Boolean);
  }

  /** The order counts, because a call takes the first overload that fits, and `Parameters` the last one. */
  private keepsOverloads(released: ts.TypeLiteralNode, today: ts.TypeLiteralNode): boolean {
    return released.members.filter(ts.isFunctionLike).every((member) => {
      const now = overloadsOf(member, today)[overloadsOf(member, released).indexOf(member)];
      return now !== undefined && this.memberHolds(member, now);
    });
  }

  private objectHolds(released: ts.Node, today: ts.Node): boolean {
    if (!ts.isTypeLiteralNode(released) || !ts.isTypeLiteralNode(today)) return false;
    const added = today.members.filter(
      (now) => !released.members.some((member) => this.memberHolds(member, now)),
    );
    return (
      released.members.every((member) => today.members.some((now) => this.memberHolds(member, now))) &&
      (this.rules.mayGrow || (added.every(isOptional) && this.keepsOverloads(released, today)))
    );
  }

  private memberHolds(released: ts.TypeElement, today: ts.TypeElement): boolean {
    if (released.name?.getText() !== today.name?.getText() || isOptional(released) !== isOptional(today))
      return false;
    return ts.isPropertySignature(released) && ts.isPropertySignature(today)
      ? this.typeHolds(typeOf(released), typeOf(today))
      : this.caseHolds(released, today);
  }
}

function parse(text: string): ts.TypeNode {
  const source = ts.createSourceFile('type.ts', `type T = ${text};`, ts.ScriptTarget.Latest, true);
  const [statement] = source.statements;
  if (statement === undefined || !ts.isTypeAliasDeclaration(statement)) throw new Error(`no type: ${text}`);
  return statement.type;
}

/** The definition of a named type; any other type as it is. */
function writtenOut(type: ts.Node, definitions: Definitions): ts.Node {
  const text = ts.isTypeReferenceNode(type) ? definitions(type.getText()) : undefined;
  return text === undefined ? type : parse(text);
}

/** The cases of a union, also those of the unions that it names. Any other type is its only case. */
function casesOf(type: ts.TypeNode | undefined, definitions: Definitions): ts.TypeNode[] {
  if (type === undefined) return [];
  if (ts.isParenthesizedTypeNode(type)) return casesOf(type.type, definitions);
  const written = writtenOut(type, definitions);
  return ts.isUnionTypeNode(written) ? written.types.flatMap((part) => casesOf(part, definitions)) : [type];
}

/** A face adds `undefined` to the optional members of named types only. This gives all optional members the same form. */
function typeOf(member: ts.PropertySignature): ts.TypeNode | undefined {
  const { type } = member;
  return type && isOptional(member) ? parse(`(${type.getText()}) | undefined | never`) : type;
}

/** A signature without the names and types of its parameters. */
function formOf({ typeParameters, parameters }: ts.SignatureDeclaration): string {
  return JSON.stringify([
    typeParameters?.map((each) => each.getText()),
    parameters.map(({ questionToken, dotDotDotToken }) => (questionToken ?? dotDotDotToken)?.getText()),
  ]);
}

function overloadsOf({ name }: ts.TypeElement, { members }: ts.TypeLiteralNode): ts.TypeElement[] {
  return members.filter((member) => member.name?.getText() === name?.getText());
}

function isText(type: ts.TypeNode): boolean {
  return ts.isLiteralTypeNode(type) && ts.isStringLiteral(type.literal);
}

function isOptional({ questionToken }: ts.TypeElement): boolean {
  return questionToken !== undefined;
}

function mayBeLeftOut({ questionToken, dotDotDotToken }: ts.ParameterDeclaration): boolean {
  return questionToken !== undefined || dotDotDotToken !== undefined;
}
