import { join } from 'node:path';
import ts from 'typescript';
import type { Manifest } from './face';

const FORMAT: ts.TypeFormatFlags =
  ts.TypeFormatFlags.NoTruncation | ts.TypeFormatFlags.UseSingleQuotesForStringLiteralType;

/** Only the package itself can make their arguments, so the types of those may change. */
const INTERNAL_FACTORIES = ['CommandSocket.open', 'DurableLogStore.openOn'];

/**
 * Each export of the package; of an interface, a class and an object of settings also each member with its type, protected
 * ones too. A type that the public part of an export names, but that is not exported itself, is listed as `inner`: a program
 * can implement it too. Such a class appears by its name alone, except for LogApi.
 */
export function libraryLines(clone: string, { types, exports = { '.': { types } } }: Manifest): string[] {
  const options = {
    strict: true,
    skipLibCheck: true,
    module: ts.ModuleKind.CommonJS,
    target: ts.ScriptTarget.ES2022,
    types: ['node'],
    typeRoots: [join(clone, 'node_modules', '@types')],
  };
  const host = rememberingHost(options);
  return Object.entries(exports).flatMap(([name, entry]) => {
    const own = `package export ${name}`;
    if (typeof entry === 'string') return [own];
    const file = join(clone, entry.types);
    // A program of its own: in which order a union is printed depends on what was read before.
    const program = ts.createProgram([file], options, host);
    const source = program.getSourceFile(file);
    if (source === undefined) throw new Error(`${file} is not there: is the clone built?`);
    const { lines } = new Entry(program.getTypeChecker(), source, clone);
    return [own, ...lines.map((line) => `library ${name} ${line}`)];
  });
}

/** Reads each file once: most are the types of Node.js and of JavaScript itself. */
function rememberingHost(options: ts.CompilerOptions): ts.CompilerHost {
  const host = ts.createCompilerHost(options);
  const read = new Map<string, ts.SourceFile | undefined>();
  const getSourceFile: ts.CompilerHost['getSourceFile'] = (name, ...rest) => {
    if (!read.has(name)) read.set(name, host.getSourceFile(name, ...rest));
    return read.get(name);
  };
  return { ...host, getSourceFile, jsDocParsingMode: ts.JSDocParsingMode.ParseNone };
}

/** One file that programs import. */
class Entry {
  /** The package's interfaces, aliases and enums that the listed exports name. */
  private readonly named = new Set<ts.Symbol>();

  constructor(
    private readonly checker: ts.TypeChecker,
    private readonly source: ts.SourceFile,
    private readonly clone: string,
  ) {}

  get lines(): string[] {
    const { checker } = this;
    const module = checker.getSymbolAtLocation(this.source);
    if (module === undefined) throw new Error(`${this.source.fileName} exports nothing`);
    const exported = checker.getExportsOfModule(module);
    const lines = exported.flatMap((each) => this.exportLines(each.name, this.resolved(each)));
    // The set grows during this loop.
    for (const symbol of this.named)
      if (!exported.some((each) => this.resolved(each) === symbol))
        lines.push(...this.typeLines(`inner ${symbol.name}`, symbol));
    return lines;
  }

  private resolved(symbol: ts.Symbol): ts.Symbol {
    return (symbol.flags & ts.SymbolFlags.Alias) === 0 ? symbol : this.checker.getAliasedSymbol(symbol);
  }

  private exportLines(name: string, symbol: ts.Symbol): string[] {
    const { checker, source } = this;
    if ((symbol.flags & ts.SymbolFlags.Class) !== 0) {
      const constructor = checker.getTypeOfSymbolAtLocation(symbol, source);
      const instance = checker.getDeclaredTypeOfSymbol(symbol);
      const logApi = instance.getProperty('logApi');
      const members = [constructor, instance].flatMap((type) => type.getProperties());
      const constructors = constructor.getConstructSignatures();
      for (const each of [...members, ...constructors.flatMap(({ parameters }) => parameters)])
        if (!isProtected(each) && !INTERNAL_FACTORIES.includes(`${symbol.name}.${each.name}`))
          this.collectNamed(each);
      return [
        `class ${name}`,
        ...constructors.map(
          (each) => `new ${name}${withoutPaths(checker.signatureToString(each, source, FORMAT))}`,
        ),
        ...this.memberLines(name, constructor),
        ...this.memberLines(`${name}#`, instance),
        ...(logApi === undefined ? [] : this.memberLines('LogApi#', checker.getTypeOfSymbol(logApi))),
      ];
    }
    if (isType(symbol)) return [`type ${name}`, ...this.typeLines(name, symbol)];
    this.collectNamed(symbol);
    return [`value ${name}: ${this.text(checker.getTypeOfSymbolAtLocation(symbol, source))}`];
  }

  private typeLines(name: string, symbol: ts.Symbol): string[] {
    const type = this.checker.getDeclaredTypeOfSymbol(symbol);
    const members = type.getProperties();
    const hasMembers = !type.isUnion() && members.some((each) => this.isOwn(each));
    for (const each of hasMembers ? members : [symbol]) this.collectNamed(each);
    if (type.isUnion()) return type.types.map((part) => `${name} | ${this.text(part)}`);
    // An alias of a function, a list or a literal is a union of one case.
    if (!hasMembers) return [`${name} | ${this.text(type, ts.TypeFormatFlags.InTypeAlias)}`];
    // An implementation also needs what the type inherits from another package. The types of that are not ours to hold.
    const inherited = members.filter((each) => !this.isOwn(each));
    return [...this.memberLines(name, type), ...inherited.map((each) => `${name}.${keyOf(each)}: unknown`)];
  }

  private collectNamed({ declarations = [] }: ts.Symbol): void {
    const visit = (node: ts.Node): void => {
      const found = ts.isTypeReferenceNode(node)
        ? this.checker.getSymbolAtLocation(node.typeName)
        : undefined;
      const symbol = found && this.resolved(found);
      if (symbol !== undefined && isType(symbol) && this.isOwn(symbol)) this.named.add(symbol);
      node.forEachChild(visit);
    };
    declarations.forEach(visit);
  }

  private memberLines(owner: string, type: ts.Type): string[] {
    return this.checker
      .getPropertiesOfType(type)
      .filter((member) => this.isOwn(member) && !isHidden(member))
      .map((member) => {
        const memberType = this.checker.getTypeOfSymbolAtLocation(member, this.source);
        return `${isProtected(member) ? 'protected ' : ''}${owner}.${keyOf(member)}: ${this.text(memberType)}`;
      });
  }

  private text(type: ts.Type, flags = ts.TypeFormatFlags.None): string {
    return withoutPaths(this.checker.typeToString(type, this.source, FORMAT | flags));
  }

  /** Whether it is the clone's: what a class inherits from a package is that package's. */
  private isOwn(symbol: ts.Symbol): boolean {
    const files = (symbol.declarations ?? []).map((each) => each.getSourceFile().fileName);
    return files.some((file) => file.startsWith(this.clone) && !file.includes('node_modules'));
  }
}

function isType({ flags }: ts.Symbol): boolean {
  return (flags & (ts.SymbolFlags.Interface | ts.SymbolFlags.TypeAlias | ts.SymbolFlags.Enum)) !== 0;
}

/** A member's name, with `?` if it is optional. */
function keyOf({ name, flags }: ts.Symbol): string {
  return name.replace(/^__@(\w+)@\d+$/, '[$1]') + ((flags & ts.SymbolFlags.Optional) === 0 ? '' : '?');
}

function withoutPaths(type: string): string {
  return type.replace(/import\("[^"]*"\)\./g, '');
}

function isProtected({ declarations = [] }: ts.Symbol): boolean {
  return declarations.some((each) => (ts.getCombinedModifierFlags(each) & ts.ModifierFlags.Protected) !== 0);
}

function isHidden({ declarations = [] }: ts.Symbol): boolean {
  return declarations.some((each) => {
    const { name: written } = each as ts.NamedDeclaration;
    const isPrivate = written !== undefined && ts.isPrivateIdentifier(written);
    return isPrivate || (ts.getCombinedModifierFlags(each) & ts.ModifierFlags.Private) !== 0;
  });
}
