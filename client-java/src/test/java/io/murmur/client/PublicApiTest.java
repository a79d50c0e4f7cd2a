package io.murmur.client;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.source.tree.ClassTree;
import com.sun.source.tree.CompilationUnitTree;
import com.sun.source.tree.MethodTree;
import com.sun.source.tree.ModifiersTree;
import com.sun.source.tree.Tree;
import com.sun.source.tree.VariableTree;
import com.sun.source.util.JavacTask;
import com.sun.source.util.TreePath;
import com.sun.source.util.Trees;
import com.tngtech.archunit.core.domain.JavaAccess;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.domain.JavaMember;
import com.tngtech.archunit.core.domain.JavaModifier;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import javax.lang.model.element.Modifier;
import javax.tools.JavaCompiler;
import javax.tools.StandardJavaFileManager;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.Test;

/** Enforces the conventions of the exported packages. */
class PublicApiTest {

    private static final JavaClasses CLIENT = new ClassFileImporter().importPath("target/classes/io/murmur/client");

    private static final List<JavaClass> API = CLIENT.stream()
            .filter(type -> !isInternal(type) && !type.isAnonymousClass())
            .toList();

    /** A type token must be a class, because its anonymous subclass records the type argument. */
    private static final Set<String> ALLOWED_CLASSES = Set.of("GenericType");

    private static boolean isInternal(JavaClass type) {
        return type.getPackageName().startsWith("io.murmur.")
                && !Set.of("io.murmur.client", "io.murmur.client.telemetry").contains(type.getPackageName());
    }

    @Test
    void containsOnlyInterfacesEnumsAndExceptions() {
        assertThat(API)
                .isNotEmpty()
                .filteredOn(type -> !type.isInterface() && !type.isEnum() && !type.isAssignableTo(Exception.class))
                .extracting(JavaClass::getSimpleName)
                .isSubsetOf(ALLOWED_CLASSES);
    }

    @Test
    void signaturesContainNoInternalTypes() {
        assertThat(API.stream()
                        .flatMap(type -> type.getMembers().stream())
                        .filter(member ->
                                member.getAllInvolvedRawTypes().stream().anyMatch(PublicApiTest::isInternal))
                        .map(JavaMember::getFullName))
                .isEmpty();
        assertThat(API.stream().flatMap(type -> type.getAllClassesSelfIsAssignableTo().stream()))
                .noneMatch(PublicApiTest::isInternal);
    }

    @Test
    void onlyStaticFactoriesAndConstantsUseInternalTypes() {
        assertThat(API.stream()
                        .flatMap(type -> type.getAccessesFromSelf().stream())
                        .filter(access -> isInternal(access.getTargetOwner()))
                        .filter(access -> !access.getOrigin().getModifiers().contains(JavaModifier.STATIC))
                        .map(JavaAccess::getDescription))
                .isEmpty();
    }

    @Test
    void everyPublicDeclarationHasJavadoc() throws IOException {
        Stream<Path> sources = API.stream()
                .filter(JavaClass::isTopLevelClass)
                .map(type -> Path.of("src/main/java", type.getName().replace('.', '/') + ".java"));
        JavaCompiler compiler = ToolProvider.getSystemJavaCompiler();
        List<String> undocumented = new ArrayList<>();

        try (StandardJavaFileManager files = compiler.getStandardFileManager(null, null, null)) {
            JavacTask task = (JavacTask) compiler.getTask(
                    null,
                    files,
                    null,
                    List.of("-proc:none"),
                    null,
                    files.getJavaFileObjectsFromPaths(sources.toList()));
            for (CompilationUnitTree unit : task.parse()) {
                for (Tree type : unit.getTypeDecls()) {
                    findUndocumented(Trees.instance(task), new TreePath(new TreePath(unit), type), undocumented);
                }
            }
        }

        assertThat(undocumented).isEmpty();
    }

    private static void findUndocumented(Trees trees, TreePath path, List<String> undocumented) {
        if (!needsJavadoc(path)) {
            return;
        }
        if (trees.getDocComment(path) == null) {
            undocumented.add(path.getCompilationUnit().getSourceFile().getName() + ": " + path.getLeaf());
        }
        if (path.getLeaf() instanceof ClassTree type) {
            type.getMembers().forEach(member -> findUndocumented(trees, new TreePath(path, member), undocumented));
        }
    }

    /** Returns whether applications can see a declaration, and it does not inherit its Javadoc. */
    private static boolean needsJavadoc(TreePath path) {
        ModifiersTree modifiers = switch (path.getLeaf()) {
            case ClassTree type -> type.getModifiers();
            case MethodTree method -> method.getModifiers();
            case VariableTree field -> field.getModifiers();
            default -> null;
        };
        if (modifiers == null || modifiers.toString().contains("@Override")) {
            return false;
        }
        Set<Modifier> flags = modifiers.getFlags();
        return path.getParentPath().getLeaf().getKind() == Tree.Kind.INTERFACE
                ? !flags.contains(Modifier.PRIVATE)
                : flags.contains(Modifier.PUBLIC) || flags.contains(Modifier.PROTECTED);
    }

    @Test
    void clientNeverSleeps() {
        noClasses().should().callMethod(Thread.class, "sleep", long.class).check(CLIENT);
    }
}
