package io.murmur.codegen;

import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;
import javax.lang.model.element.AnnotationMirror;
import javax.lang.model.element.AnnotationValue;
import javax.lang.model.element.Element;
import javax.lang.model.element.ExecutableElement;
import javax.lang.model.element.Modifier;
import javax.lang.model.element.RecordComponentElement;
import javax.lang.model.element.TypeElement;
import javax.lang.model.type.DeclaredType;
import javax.lang.model.type.TypeMirror;
import javax.lang.model.util.ElementFilter;

/** Inspects types and annotations. It finds {@code Wire} annotations by name, because they are compiled later. */
final class Declarations {
    static final String WIRE = "io.murmur.protocol.schema.Wire";

    private Declarations() {}

    static boolean has(Element element, String annotation) {
        return find(element, annotation).findAny().isPresent();
    }

    /** Returns an attribute of an annotation, or empty if the annotation is absent or uses the default. */
    static Optional<Object> attribute(Element element, String annotation, String name) {
        return find(element, annotation)
                .flatMap(mirror -> mirror.getElementValues().entrySet().stream())
                .filter(entry -> entry.getKey().getSimpleName().contentEquals(name))
                .map(entry -> entry.getValue().getValue())
                .findAny();
    }

    /** Returns the value of a required annotation. */
    static Object value(Element element, String annotation) {
        return attribute(element, annotation, "value").orElseThrow(() -> missing(element, annotation));
    }

    /** Returns the elements of an array in a required annotation. */
    static Stream<Object> array(Element element, String annotation, String name) {
        List<?> values = (List<?>) attribute(element, annotation, name).orElseThrow(() -> missing(element, annotation));
        return values.stream().map(value -> ((AnnotationValue) value).getValue());
    }

    static IllegalArgumentException missing(Element element, String annotation) {
        return new IllegalArgumentException(
                enclosing(element) + "." + element.getSimpleName() + " needs @" + annotation);
    }

    private static Stream<? extends AnnotationMirror> find(Element element, String annotation) {
        String name = annotation.equals("Wire") ? WIRE : WIRE + "." + annotation;
        return element.getAnnotationMirrors().stream()
                .filter(mirror -> name(mirror.getAnnotationType()).equals(name));
    }

    /** Returns the type of a component's field, which has the type annotations in every version of javac. */
    static TypeMirror type(RecordComponentElement component) {
        return ElementFilter.fieldsIn(enclosing(component).getEnclosedElements()).stream()
                .filter(field -> field.getSimpleName().equals(component.getSimpleName()))
                .findAny()
                .orElseThrow()
                .asType();
    }

    static boolean isNullable(TypeMirror type) {
        return type.getAnnotationMirrors().stream()
                .anyMatch(mirror -> name(mirror.getAnnotationType()).endsWith(".Nullable"));
    }

    /** Returns a type as source code, without annotations. */
    static String name(TypeMirror type) {
        return type.toString().replaceAll(" ?@[\\w.]+ ?", "");
    }

    static TypeElement element(TypeMirror type) {
        return (TypeElement) ((DeclaredType) type).asElement();
    }

    /** Returns the simple names of a type and its enclosing types as one word, such as {@code ClientRequestGet}. */
    static String flatName(Element type) {
        return type instanceof TypeElement ? flatName(enclosing(type)) + type.getSimpleName() : "";
    }

    /** Replaces each sealed type that matches {@code isExpanded} with its subtypes, recursively. */
    static List<TypeElement> expand(List<TypeElement> types, Predicate<TypeElement> isExpanded) {
        return types.stream()
                .flatMap(type -> isSealed(type) && isExpanded.test(type)
                        ? expand(subtypes(type), isExpanded).stream()
                        : Stream.of(type))
                .distinct()
                .toList();
    }

    static Element enclosing(Element element) {
        return Objects.requireNonNull(element.getEnclosingElement());
    }

    static boolean isSealed(TypeElement type) {
        return type.getModifiers().contains(Modifier.SEALED);
    }

    static List<TypeElement> subtypes(TypeElement type) {
        return type.getPermittedSubclasses().stream().map(Declarations::element).toList();
    }

    static List<String> parameters(ExecutableElement method) {
        return method.getParameters().stream()
                .map(parameter -> parameter.getSimpleName().toString())
                .toList();
    }
}
