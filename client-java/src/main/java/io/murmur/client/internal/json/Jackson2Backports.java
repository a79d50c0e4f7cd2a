package io.murmur.client.internal.json;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.databind.BeanDescription;
import com.fasterxml.jackson.databind.BeanProperty;
import com.fasterxml.jackson.databind.DeserializationConfig;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.JsonDeserializer;
import com.fasterxml.jackson.databind.JsonSerializer;
import com.fasterxml.jackson.databind.SerializationConfig;
import com.fasterxml.jackson.databind.SerializerProvider;
import com.fasterxml.jackson.databind.deser.Deserializers;
import com.fasterxml.jackson.databind.deser.std.ReferenceTypeDeserializer;
import com.fasterxml.jackson.databind.deser.std.StdScalarDeserializer;
import com.fasterxml.jackson.databind.introspect.AnnotatedMember;
import com.fasterxml.jackson.databind.introspect.AnnotatedParameter;
import com.fasterxml.jackson.databind.introspect.NopAnnotationIntrospector;
import com.fasterxml.jackson.databind.jsontype.TypeDeserializer;
import com.fasterxml.jackson.databind.jsontype.TypeSerializer;
import com.fasterxml.jackson.databind.module.SimpleModule;
import com.fasterxml.jackson.databind.ser.Serializers;
import com.fasterxml.jackson.databind.ser.std.ReferenceTypeSerializer;
import com.fasterxml.jackson.databind.ser.std.StdScalarSerializer;
import com.fasterxml.jackson.databind.type.ReferenceType;
import com.fasterxml.jackson.databind.type.TypeBindings;
import com.fasterxml.jackson.databind.type.TypeFactory;
import com.fasterxml.jackson.databind.type.TypeModifier;
import com.fasterxml.jackson.databind.util.NameTransformer;
import java.io.IOException;
import java.lang.reflect.Executable;
import java.lang.reflect.Parameter;
import java.lang.reflect.Type;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Adds features that are built into Jackson 3 to Jackson 2: optionals, and the names of constructor parameters. */
final class Jackson2Backports extends SimpleModule {

    Jackson2Backports() {
        addPrimitive(OptionalInt.class, OptionalInt.empty(), Integer.class, OptionalInt::of, OptionalInt::getAsInt);
        addPrimitive(OptionalLong.class, OptionalLong.empty(), Long.class, OptionalLong::of, OptionalLong::getAsLong);
        addPrimitive(
                OptionalDouble.class,
                OptionalDouble.empty(),
                Double.class,
                OptionalDouble::of,
                OptionalDouble::getAsDouble);
    }

    private <O, N> void addPrimitive(
            Class<O> type, O empty, Class<N> number, Function<N, O> wrap, Function<O, N> unwrap) {
        addSerializer(type, new StdScalarSerializer<O>(type) {
            @Override
            public void serialize(O optional, JsonGenerator out, SerializerProvider context) throws IOException {
                context.defaultSerializeValue(isEmpty(context, optional) ? null : unwrap.apply(optional), out);
            }

            @Override
            public boolean isEmpty(SerializerProvider context, O optional) {
                return empty.equals(optional);
            }
        });
        addDeserializer(type, new StdScalarDeserializer<O>(type) {
            @Override
            public O deserialize(JsonParser in, DeserializationContext context) throws IOException {
                return wrap.apply(context.readValue(in, number));
            }

            @Override
            public O getNullValue(DeserializationContext context) {
                return empty;
            }
        });
    }

    @Override
    public void setupModule(SetupContext context) {
        super.setupModule(context);
        context.appendAnnotationIntrospector(new ParameterNames());
        context.addTypeModifier(new TypeModifier() {
            @Override
            public JavaType modifyType(JavaType type, Type source, TypeBindings bindings, TypeFactory factory) {
                return type.hasRawClass(Optional.class) && !type.isReferenceType()
                        ? ReferenceType.upgradeFrom(type, type.containedTypeOrUnknown(0))
                        : type;
            }
        });
        context.addSerializers(new Serializers.Base() {
            @Override
            public @Nullable JsonSerializer<?> findReferenceSerializer(
                    SerializationConfig config,
                    ReferenceType type,
                    BeanDescription bean,
                    TypeSerializer typeIds,
                    JsonSerializer<Object> content) {
                return type.hasRawClass(Optional.class) ? new OptionalWriter(type, typeIds, content) : null;
            }
        });
        context.addDeserializers(new Deserializers.Base() {
            @Override
            public @Nullable JsonDeserializer<?> findReferenceDeserializer(
                    ReferenceType type,
                    DeserializationConfig config,
                    BeanDescription bean,
                    TypeDeserializer typeIds,
                    JsonDeserializer<?> content) {
                return type.hasRawClass(Optional.class) ? new OptionalReader(type, typeIds, content) : null;
            }
        });
    }

    private static final class ParameterNames extends NopAnnotationIntrospector {
        @Override
        public @Nullable String findImplicitPropertyName(AnnotatedMember member) {
            if (member instanceof AnnotatedParameter annotated && member.getMember() instanceof Executable creator) {
                Parameter parameter = creator.getParameters()[annotated.getIndex()];
                return parameter.isNamePresent() ? parameter.getName() : null;
            }
            return null;
        }
    }

    private static final class OptionalWriter extends ReferenceTypeSerializer<Optional<?>> {
        OptionalWriter(ReferenceType type, TypeSerializer typeIds, JsonSerializer<Object> content) {
            super(type, false, typeIds, content);
        }

        OptionalWriter(
                OptionalWriter base,
                BeanProperty property,
                TypeSerializer typeIds,
                JsonSerializer<?> content,
                NameTransformer names,
                Object omitted,
                boolean omitsNull) {
            super(base, property, typeIds, content, names, omitted, omitsNull);
        }

        @Override
        protected OptionalWriter withResolved(
                BeanProperty property, TypeSerializer typeIds, JsonSerializer<?> content, NameTransformer names) {
            return new OptionalWriter(this, property, typeIds, content, names, _suppressableValue, _suppressNulls);
        }

        @Override
        public OptionalWriter withContentInclusion(Object omitted, boolean omitsNull) {
            return new OptionalWriter(
                    this, _property, _valueTypeSerializer, _valueSerializer, _unwrapper, omitted, omitsNull);
        }

        @Override
        protected boolean _isValuePresent(Optional<?> optional) {
            return optional.isPresent();
        }

        @Override
        protected Object _getReferenced(Optional<?> optional) {
            return optional.orElseThrow();
        }

        @Override
        protected @Nullable Object _getReferencedIfPresent(Optional<?> optional) {
            return optional.orElse(null);
        }
    }

    private static final class OptionalReader extends ReferenceTypeDeserializer<Optional<?>> {
        OptionalReader(JavaType type, TypeDeserializer typeIds, JsonDeserializer<?> content) {
            super(type, null, typeIds, content);
        }

        @Override
        protected OptionalReader withResolved(TypeDeserializer typeIds, JsonDeserializer<?> content) {
            return new OptionalReader(getValueType(), typeIds, content);
        }

        @Override
        public Optional<?> getNullValue(DeserializationContext context) {
            return Optional.empty();
        }

        @Override
        public Optional<?> referenceValue(Object content) {
            return Optional.ofNullable(content);
        }

        @Override
        public Optional<?> updateReference(Optional<?> previous, Object content) {
            return referenceValue(content);
        }

        @Override
        public @Nullable Object getReferenced(Optional<?> optional) {
            return optional.orElse(null);
        }
    }
}
